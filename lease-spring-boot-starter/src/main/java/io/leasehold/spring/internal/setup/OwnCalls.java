package io.leasehold.spring.internal.setup;

import io.leasehold.spring.internal.setup.MethodCalls.Call;
import io.leasehold.spring.internal.setup.MethodCalls.Use;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.Label;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.*;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.springframework.aop.support.AopUtils;

/**
 * Reads from the bytecode which methods a method calls on {@code this}. The receiver's type can't show that, because a bean may
 * hold its own proxy. So this class follows {@code this} over the operand stack, and omits a call in case of doubt.
 *
 * <p>In a static method, the first parameter counts as {@code this}. Kotlin compiles lambdas and default arguments that way. In an
 * inner class, the enclosing instance counts too.
 */
public final class OwnCalls {
    /** The prefix of the field that holds an enclosing instance. */
    private static final String OUTER = "this$";

    private final Class<?> type;
    private final Class<?> caller;
    private final List<Method> calls = new ArrayList<>();
    private final Map<Label, Long> stacksAtJumps = new HashMap<>();

    /** A bit for each slot of the operand stack, with the top as the lowest. It is set if the slot certainly holds {@code this}. */
    private long stack;

    private boolean reachable = true;

    private OwnCalls(Class<?> type, Class<?> caller) {
        this.type = type;
        this.caller = caller;
    }

    /**
     * The methods that are called, including the bodies of lambdas, the targets of method references, and the methods of the inner
     * objects that are created. Empty for the JDK's own code.
     *
     * @param type the object's class, which may override them
     */
    public static List<Method> in(Executable member, Class<?> type) {
        Class<?> caller = member.getDeclaringClass();
        return caller.getName().startsWith("java.")
                ? List.of()
                : MethodCalls.read(member, new OwnCalls(type, caller)::callsIn);
    }

    private List<Method> callsIn(List<CodeElement> code) {
        code.forEach(this::read);
        boolean reassignsThis = code.stream().anyMatch(each -> each instanceof StoreInstruction to && to.slot() == 0);
        return reassignsThis ? List.of() : calls;
    }

    private void read(CodeElement element) {
        switch (element) {
            case InvokeInstruction call -> invoke(call);
            case InvokeDynamicInstruction function -> capture(function);
            case FieldInstruction field -> access(field);
            case LoadInstruction load when load.typeKind() == TypeKind.REFERENCE -> push(load.slot() == 0);
            case LoadInstruction load -> move(0, load.typeKind().slotSize());
            case StoreInstruction store -> move(store.typeKind().slotSize(), 0);
            case ConstantInstruction constant -> move(0, constant.typeKind().slotSize());
            case ArrayLoadInstruction load -> move(2, load.typeKind().slotSize());
            case ArrayStoreInstruction store -> move(2 + store.typeKind().slotSize(), 0);
            case ConvertInstruction cast ->
                move(cast.fromType().slotSize(), cast.toType().slotSize());
            case NewObjectInstruction _ -> move(0, 1);
            case NewMultiArrayInstruction array -> move(array.dimensions(), 1);
            case BranchInstruction branch -> branch(branch);
            case TableSwitchInstruction table -> choose(table.defaultTarget(), table.cases());
            case LookupSwitchInstruction lookup -> choose(lookup.defaultTarget(), lookup.cases());
            case ReturnInstruction _, ThrowInstruction _ -> reachable = false;
            case LabelTarget target -> arrive(target.label());
            case OperatorInstruction operator ->
                compute(operator.opcode(), operator.typeKind().slotSize());
            case Instruction other -> compute(other.opcode(), 0);
            default -> {}
        }
    }

    /** A number is never {@code this}, so only the net change of the stack matters for an operator. */
    private void compute(Opcode opcode, int secondOperand) {
        switch (opcode) {
            case DUP -> push(isThis(0));
            case DUP2 -> move(0, 2);
            case DUP_X1 -> move(2, 3);
            case DUP_X2 -> move(3, 4);
            case DUP2_X1 -> move(3, 5);
            case DUP2_X2 -> move(4, 6);
            case SWAP -> move(2, 2);
            case POP, MONITORENTER, MONITOREXIT, LSHL, LSHR, LUSHR -> move(1, 0);
            case POP2 -> move(2, 0);
            case LCMP, DCMPL, DCMPG -> move(4, 1);
            case INSTANCEOF, ARRAYLENGTH, INEG, LNEG, FNEG, DNEG -> move(1, 1);
            default -> move(secondOperand, 0);
        }
    }

    private void invoke(InvokeInstruction call) {
        int operands = slotsOf(call.typeSymbol()) + (call.opcode() == Opcode.INVOKESTATIC ? 0 : 1);
        if (call.name().equalsString(ConstantDescs.INIT_NAME)) {
            if (isThis(operands - 2)) {
                addInner(MethodCalls.load(caller, call.owner().asInternalName()));
            }
        } else if (isThis(operands - 1)) {
            MethodCalls.resolve(caller, call.method(), Use.RESULT)
                    .ifPresent(own -> add(own, call.opcode() == Opcode.INVOKESPECIAL));
        }
        move(operands, TypeKind.from(call.typeSymbol().returnType()).slotSize());
    }

    private void capture(InvokeDynamicInstruction function) {
        int captured = slotsOf(function.typeSymbol());
        if (isThis(captured - 1)) {
            MethodCalls.resolve(caller, function).ifPresent(own -> add(own, false));
        }
        move(captured, TypeKind.from(function.typeSymbol().returnType()).slotSize());
    }

    private void add(Call call, boolean isExact) {
        if (Modifier.isStatic(call.method().getModifiers())) {
            calls.add(call.method());
        } else if (call.owner().isAssignableFrom(type)) {
            calls.add(isExact ? call.method() : AopUtils.getMostSpecificMethod(call.method(), type));
        }
    }

    private void addInner(Class<?> created) {
        if (Stream.of(created.getDeclaredFields())
                .anyMatch(field -> field.getName().startsWith(OUTER))) {
            Stream.of(created.getDeclaredMethods())
                    .filter(method -> !Modifier.isStatic(method.getModifiers()))
                    .forEach(calls::add);
        }
    }

    private static int slotsOf(MethodTypeDesc method) {
        return method.parameterList().stream()
                .mapToInt(each -> TypeKind.from(each).slotSize())
                .sum();
    }

    private void access(FieldInstruction field) {
        int size = TypeKind.from(field.typeSymbol()).slotSize();
        boolean isOuter = field.name().stringValue().startsWith(OUTER);
        switch (field.opcode()) {
            case GETSTATIC -> move(0, size);
            case PUTSTATIC -> move(size, 0);
            case PUTFIELD -> move(1 + size, 0);
            default -> move(isOuter ? 0 : 1, isOuter ? 0 : size);
        }
    }

    private void branch(BranchInstruction branch) {
        reachable = branch.opcode() != Opcode.GOTO && branch.opcode() != Opcode.GOTO_W;
        if (reachable) {
            // IF_ICMPEQ and its relatives compare two operands, and IFEQ and its relatives test one.
            move(branch.opcode().name().startsWith("IF_") ? 2 : 1, 0);
        }
        jumpTo(branch.target());
    }

    private void choose(Label otherwise, List<SwitchCase> cases) {
        move(1, 0);
        jumpTo(otherwise);
        cases.forEach(each -> jumpTo(each.target()));
        reachable = false;
    }

    private void jumpTo(Label target) {
        stacksAtJumps.merge(target, stack, (one, other) -> one & other);
    }

    private void arrive(Label label) {
        if (reachable) {
            jumpTo(label);
        }
        stack = stacksAtJumps.getOrDefault(label, 0L);
        reachable = true;
    }

    private void push(boolean isThis) {
        stack = (stack << 1) | (isThis ? 1 : 0);
    }

    private void move(int popped, int pushed) {
        stack = popped >= Long.SIZE ? 0 : (stack >>> popped) << pushed;
    }

    private boolean isThis(int slotFromTop) {
        return slotFromTop >= 0 && slotFromTop < Long.SIZE && ((stack >>> slotFromTop) & 1) == 1;
    }
}
