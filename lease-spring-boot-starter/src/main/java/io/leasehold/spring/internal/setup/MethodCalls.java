package io.leasehold.spring.internal.setup;

import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodType;
import java.lang.invoke.SerializedLambda;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.core.NativeDetector;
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
        return READ.computeIfAbsent(method, MethodCalls::read);
    }

    private static List<Call> read(Method method) {
        Body body = new Body(method.getDeclaringClass().getClassLoader());
        return visit(method, body) ? List.copyOf(body.calls) : List.of();
    }

    /** Passes a method's instructions to the visitor. Returns false if they can't be read. */
    static boolean visit(Method method, MethodVisitor body) {
        Class<?> type = method.getDeclaringClass();
        try (InputStream code = type.getResourceAsStream(ClassUtils.getClassFileName(type))) {
            if (code == null) {
                return false;
            }
            new ClassReader(code).accept(select(method, body), ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
            return true;
        } catch (IOException | RuntimeException | LinkageError e) {
            LOG.debug("Can't read the calls of {}", method, e);
            return false;
        }
    }

    private static ClassVisitor select(Method method, MethodVisitor body) {
        return new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
            @Override
            public @Nullable MethodVisitor visitMethod(
                    int access, String name, String descriptor, String signature, String[] exceptions) {
                return name.equals(method.getName()) && descriptor.equals(Type.getMethodDescriptor(method))
                        ? body
                        : null;
            }
        };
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
            return resolve(
                    type.getClassLoader(),
                    lambda.getImplClass(),
                    lambda.getImplMethodName(),
                    lambda.getImplMethodSignature(),
                    Use.FUNCTION);
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            LOG.debug("Can't read the target of {}", type, e);
            return Optional.empty();
        }
    }

    /** The first two parts of the package, such as {@code com.example}. Searches treat it as the application's. */
    public static String rootPackageOf(Class<?> type) {
        return type.getPackageName().replaceFirst("^([^.]+\\.[^.]+)\\..*", "$1");
    }

    static Optional<Call> resolve(@Nullable ClassLoader loader, String owner, String name, String descriptor, Use use) {
        Class<?> type = ClassUtils.resolveClassName(Type.getObjectType(owner).getClassName(), loader);
        Class<?>[] parameters =
                MethodType.fromMethodDescriptorString(descriptor, loader).parameterArray();
        Method method = ReflectionUtils.findMethod(type, name, parameters);
        return Optional.ofNullable(method != null ? method : ClassUtils.getMethodIfAvailable(type, name, parameters))
                .map(found -> new Call(type, found, use));
    }

    private static final class Body extends MethodVisitor {
        private final List<Call> calls = new ArrayList<>();
        private final @Nullable ClassLoader loader;

        /** The latest call, while its result is on top of the stack. */
        private @Nullable Call result;

        Body(@Nullable ClassLoader loader) {
            super(SpringAsmInfo.ASM_VERSION);
            this.loader = loader;
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            boolean isVoid = descriptor.endsWith(")V");
            Optional<Call> call = resolve(loader, owner, name, descriptor, isVoid ? Use.STATEMENT : Use.RESULT);
            call.ifPresent(calls::add);
            result = isVoid ? null : call.orElse(null);
        }

        @Override
        public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
            if (bootstrap.getOwner().equals("java/lang/invoke/LambdaMetafactory")
                    && arguments[1] instanceof Handle target) {
                resolve(loader, target.getOwner(), target.getName(), target.getDesc(), Use.FUNCTION)
                        .ifPresent(calls::add);
            }
            result = null;
        }

        @Override
        public void visitInsn(int opcode) {
            if (result != null && (opcode == Opcodes.POP || opcode == Opcodes.POP2)) {
                calls.set(calls.size() - 1, new Call(result.owner(), result.method(), Use.STATEMENT));
            }
            result = null;
        }

        @Override
        public void visitVarInsn(int opcode, int variable) {
            result = null;
        }

        @Override
        public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
            result = null;
        }
    }
}
