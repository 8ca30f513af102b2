package io.leasehold.spring.internal.setup;

import io.leasehold.spring.internal.setup.MethodCalls.Use;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.asm.Handle;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;

/**
 * Reads from the bytecode which methods a method calls on {@code this}. The receiver's type can't show that, because a bean may
 * hold its own proxy. So this class follows {@code this} over the operand stack, and omits a call in case of doubt.
 *
 * <p>In a static method, the first parameter counts as {@code this}. Kotlin compiles lambdas and default arguments that way.
 */
public final class OwnCalls extends MethodVisitor {
    private final Class<?> type;
    private final @Nullable ClassLoader loader;
    private final List<Method> calls = new ArrayList<>();
    private final Map<Label, Long> stacksAtJumps = new HashMap<>();

    /** A bit for each slot of the operand stack, with the top as the lowest. It is set if the slot certainly holds {@code this}. */
    private long stack;

    private boolean reachable = true;
    private boolean reassigned;

    private OwnCalls(Class<?> type, @Nullable ClassLoader loader) {
        super(SpringAsmInfo.ASM_VERSION);
        this.type = type;
        this.loader = loader;
    }

    /**
     * The methods that are called, including the bodies of lambdas and the targets of method references.
     *
     * @param type the object's class, which may override them
     */
    public static List<Method> in(Method method, Class<?> type) {
        OwnCalls body = new OwnCalls(type, method.getDeclaringClass().getClassLoader());
        return MethodCalls.visit(method, body) && !body.reassigned ? List.copyOf(body.calls) : List.of();
    }

    private void move(int popped, int pushed) {
        stack = popped >= Long.SIZE ? 0 : (stack >>> popped) << pushed;
    }

    private boolean isThis(int slotFromTop) {
        return slotFromTop >= 0 && slotFromTop < Long.SIZE && ((stack >>> slotFromTop) & 1) == 1;
    }

    private void add(String owner, String name, String descriptor, boolean isVirtual) {
        MethodCalls.resolve(loader, owner, name, descriptor, Use.RESULT)
                .map(call -> isVirtual ? AopUtils.getMostSpecificMethod(call.method(), type) : call.method())
                .ifPresent(calls::add);
    }

    @Override
    public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
        int operands = argumentSlots(descriptor) + (opcode == Opcodes.INVOKESTATIC ? 0 : 1);
        if (isThis(operands - 1)) {
            add(owner, name, descriptor, opcode == Opcodes.INVOKEVIRTUAL || opcode == Opcodes.INVOKEINTERFACE);
        }
        move(operands, Type.getReturnType(descriptor).getSize());
    }

    @Override
    public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
        int captured = argumentSlots(descriptor);
        if (isThis(captured - 1)
                && bootstrap.getOwner().equals("java/lang/invoke/LambdaMetafactory")
                && arguments[1] instanceof Handle target) {
            boolean isVirtual =
                    target.getTag() == Opcodes.H_INVOKEVIRTUAL || target.getTag() == Opcodes.H_INVOKEINTERFACE;
            add(target.getOwner(), target.getName(), target.getDesc(), isVirtual);
        }
        move(captured, Type.getReturnType(descriptor).getSize());
    }

    private static int argumentSlots(String descriptor) {
        return (Type.getArgumentsAndReturnSizes(descriptor) >> 2) - 1;
    }

    @Override
    public void visitVarInsn(int opcode, int variable) {
        switch (opcode) {
            case Opcodes.ALOAD -> stack = (stack << 1) | (variable == 0 ? 1 : 0);
            case Opcodes.ILOAD, Opcodes.FLOAD -> move(0, 1);
            case Opcodes.LLOAD, Opcodes.DLOAD -> move(0, 2);
            default -> {
                reassigned |= variable == 0;
                move(opcode == Opcodes.LSTORE || opcode == Opcodes.DSTORE ? 2 : 1, 0);
            }
        }
    }

    @Override
    public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
        int size = Type.getType(descriptor).getSize();
        switch (opcode) {
            case Opcodes.GETSTATIC -> move(0, size);
            case Opcodes.PUTSTATIC -> move(size, 0);
            case Opcodes.GETFIELD -> move(1, size);
            default -> move(1 + size, 0);
        }
    }

    /** Numbers and arrays are never {@code this}, so only the net change of the stack matters for their instructions. */
    @Override
    public void visitInsn(int opcode) {
        switch (opcode) {
            case Opcodes.LCONST_0, Opcodes.LCONST_1, Opcodes.DCONST_0, Opcodes.DCONST_1, Opcodes.DUP2 -> move(0, 2);
            case Opcodes.DUP -> stack = (stack << 1) | (stack & 1);
            case Opcodes.DUP_X1 -> move(2, 3);
            case Opcodes.DUP_X2 -> move(3, 4);
            case Opcodes.DUP2_X1 -> move(3, 5);
            case Opcodes.DUP2_X2 -> move(4, 6);
            case Opcodes.SWAP -> move(2, 2);
            case Opcodes.I2L, Opcodes.I2D, Opcodes.F2L, Opcodes.F2D -> move(0, 1);
            case Opcodes.L2I, Opcodes.L2F, Opcodes.D2I, Opcodes.D2F, Opcodes.FCMPL, Opcodes.FCMPG -> move(1, 0);
            case Opcodes.POP, Opcodes.MONITORENTER, Opcodes.MONITOREXIT -> move(1, 0);
            case Opcodes.POP2 -> move(2, 0);
            case Opcodes.LCMP, Opcodes.DCMPL, Opcodes.DCMPG -> move(3, 0);
            case Opcodes.LASTORE, Opcodes.DASTORE -> move(4, 0);
            case Opcodes.LALOAD, Opcodes.DALOAD -> move(2, 2);
            default -> visitInsnOfRange(opcode);
        }
    }

    private void visitInsnOfRange(int opcode) {
        if (isIn(opcode, Opcodes.ACONST_NULL, Opcodes.FCONST_2)) {
            move(0, 1);
        } else if (isIn(opcode, Opcodes.IALOAD, Opcodes.SALOAD) || isIn(opcode, Opcodes.ISHL, Opcodes.LUSHR)) {
            move(1, 0);
        } else if (isIn(opcode, Opcodes.IASTORE, Opcodes.SASTORE)) {
            move(3, 0);
        } else if (isIn(opcode, Opcodes.IADD, Opcodes.DREM) || isIn(opcode, Opcodes.IAND, Opcodes.LXOR)) {
            // The odd opcodes are those for long and double.
            move(1 + opcode % 2, 0);
        } else if (isIn(opcode, Opcodes.IRETURN, Opcodes.RETURN) || opcode == Opcodes.ATHROW) {
            leave();
        }
    }

    private static boolean isIn(int opcode, int first, int last) {
        return first <= opcode && opcode <= last;
    }

    @Override
    public void visitIntInsn(int opcode, int operand) {
        move(opcode == Opcodes.NEWARRAY ? 1 : 0, 1);
    }

    @Override
    public void visitLdcInsn(Object value) {
        move(0, value instanceof Long || value instanceof Double ? 2 : 1);
    }

    @Override
    public void visitTypeInsn(int opcode, String name) {
        if (opcode != Opcodes.CHECKCAST) {
            move(opcode == Opcodes.NEW ? 0 : 1, 1);
        }
    }

    @Override
    public void visitMultiANewArrayInsn(String descriptor, int dimensions) {
        move(dimensions, 1);
    }

    @Override
    public void visitJumpInsn(int opcode, Label target) {
        if (opcode != Opcodes.GOTO) {
            move(isIn(opcode, Opcodes.IF_ICMPEQ, Opcodes.IF_ACMPNE) ? 2 : 1, 0);
        }
        jumpTo(target);
        if (opcode == Opcodes.GOTO) {
            leave();
        }
    }

    @Override
    public void visitTableSwitchInsn(int min, int max, Label otherwise, Label... cases) {
        visitLookupSwitchInsn(otherwise, new int[0], cases);
    }

    @Override
    public void visitLookupSwitchInsn(Label otherwise, int[] keys, Label[] cases) {
        move(1, 0);
        jumpTo(otherwise);
        List.of(cases).forEach(this::jumpTo);
        leave();
    }

    private void jumpTo(Label target) {
        stacksAtJumps.merge(target, stack, (one, other) -> one & other);
    }

    private void leave() {
        stack = 0;
        reachable = false;
    }

    @Override
    public void visitLabel(Label label) {
        if (reachable) {
            jumpTo(label);
        }
        stack = stacksAtJumps.getOrDefault(label, 0L);
        reachable = true;
    }
}
