package io.leasehold.spring.internal.setup;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.Opcode;
import java.lang.classfile.constantpool.LoadableConstantEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.MethodHandleEntry;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ConstantDescs;
import java.lang.invoke.MethodType;
import java.lang.invoke.SerializedLambda;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NativeDetector;
import org.springframework.core.io.ClassPathResource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ConcurrentReferenceHashMap;
import org.springframework.util.ConcurrentReferenceHashMap.ReferenceType;
import org.springframework.util.ReflectionUtils;

/**
 * Reads from the bytecode which methods an application's method calls. It finds nothing if the bytecode can't be read, as in a
 * native image, so a check may refuse a set-up only for a call that is there.
 */
public final class MethodCalls {
    private static final Logger LOG = LoggerFactory.getLogger(MethodCalls.class);

    /** The searches of many listeners pass the same methods. */
    private static final Map<Method, List<Call>> READ = new ConcurrentReferenceHashMap<>(16, ReferenceType.WEAK);

    /** What the caller does with a method. */
    public enum Use {
        /** Calls it, and uses its result. */
        RESULT,
        /** Calls it as a statement: the method is void, or its result is discarded. */
        STATEMENT,
        /** Makes a function of it: the method is a lambda's body, or the target of a method reference. */
        FUNCTION
    }

    /** A call. Its owner is the receiver's declared type, which may be a subtype of the method's class. */
    public record Call(Class<?> owner, Method method, Use use) {}

    private MethodCalls() {}

    /** The calls in a method's own body, in the order of the code and without constructors. */
    public static List<Call> in(Method method) {
        return READ.computeIfAbsent(method, _ -> read(method, code -> callsIn(method.getDeclaringClass(), code)));
    }

    private static List<Call> callsIn(Class<?> caller, List<CodeElement> code) {
        List<Call> calls = new ArrayList<>();
        for (int i = 0; i < code.size(); i++) {
            if (code.get(i) instanceof InvokeInstruction call) {
                boolean isVoid = call.type().stringValue().endsWith(")V");
                Use use = isVoid || discards(code.subList(i + 1, code.size())) ? Use.STATEMENT : Use.RESULT;
                resolve(caller, call.method(), use).ifPresent(calls::add);
            } else if (code.get(i) instanceof InvokeDynamicInstruction function) {
                resolve(caller, function).ifPresent(calls::add);
            }
        }
        return calls;
    }

    private static boolean discards(List<CodeElement> rest) {
        for (CodeElement element : rest) {
            if (element instanceof Instruction next && next.opcode() != Opcode.CHECKCAST) {
                return next.opcode() == Opcode.POP || next.opcode() == Opcode.POP2;
            }
        }
        return false;
    }

    /** What the reader finds in the code of a method or a constructor. Empty if the code, or a class in it, can't be read. */
    static <T> List<T> read(Executable member, Function<List<CodeElement>, List<T>> reader) {
        Class<?> type = member.getDeclaringClass();
        String name = member instanceof Method ? member.getName() : ConstantDescs.INIT_NAME;
        Class<?> result = member instanceof Method method ? method.getReturnType() : void.class;
        MethodType signature = MethodType.methodType(result, member.getParameterTypes());
        try (InputStream file = new ClassPathResource(ClassUtils.getClassFileName(type), type).getInputStream()) {
            return ClassFile.of().parse(file.readAllBytes()).methods().stream()
                    .filter(each -> each.methodName().equalsString(name))
                    .filter(each -> each.methodType().equalsString(signature.descriptorString()))
                    .flatMap(each -> each.code().stream())
                    .flatMap(code -> reader.apply(code.elementList()).stream())
                    .toList();
        } catch (IOException | RuntimeException | LinkageError e) {
            LOG.debug("Can't read the calls of {}", member, e);
            return List.of();
        }
    }

    /** The body of a serializable lambda, or the target of a serializable method reference. Empty for any other object. */
    public static Optional<Call> targetOf(Object function) {
        Class<?> type = function.getClass();
        if (NativeDetector.inNativeImage() || !type.isSynthetic()) {
            return Optional.empty();
        }
        try {
            Method replace = type.getDeclaredMethod("writeReplace");
            ReflectionUtils.makeAccessible(replace);
            SerializedLambda lambda = (SerializedLambda) replace.invoke(function);
            String name = lambda.getImplMethodName();
            return resolve(type, lambda.getImplClass(), name, lambda.getImplMethodSignature(), Use.FUNCTION);
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            LOG.debug("Can't read the target of {}", type, e);
            return Optional.empty();
        }
    }

    /** The first two parts of the package, such as {@code com.example}. Searches treat it as the application's. */
    public static String rootPackageOf(Class<?> type) {
        return type.getPackageName().replaceFirst("^([^.]+\\.[^.]+)\\..*", "$1");
    }

    /** The body of a lambda, or the target of a method reference. Empty for other instructions, such as a concatenation. */
    static Optional<Call> resolve(Class<?> caller, InvokeDynamicInstruction function) {
        List<LoadableConstantEntry> arguments =
                function.invokedynamic().bootstrap().arguments();
        return function.bootstrapMethod().owner().displayName().equals("LambdaMetafactory")
                ? resolve(caller, ((MethodHandleEntry) arguments.get(1)).reference(), Use.FUNCTION)
                : Optional.empty();
    }

    static Optional<Call> resolve(Class<?> caller, MemberRefEntry target, Use use) {
        String descriptor = target.type().stringValue();
        return resolve(caller, target.owner().asInternalName(), target.name().stringValue(), descriptor, use);
    }

    private static Optional<Call> resolve(Class<?> caller, String owner, String name, String descriptor, Use use) {
        Class<?> type = load(caller, owner);
        Class<?>[] parameters = MethodType.fromMethodDescriptorString(descriptor, caller.getClassLoader())
                .parameterArray();
        Method method = ReflectionUtils.findMethod(type, name, parameters);
        return Optional.ofNullable(method != null ? method : ClassUtils.getMethodIfAvailable(type, name, parameters))
                .map(found -> new Call(type, found, use));
    }

    static Class<?> load(Class<?> caller, String internalName) {
        return ClassUtils.resolveClassName(internalName.replace('/', '.'), caller.getClassLoader());
    }
}
