package io.ringkv.gateway.script;

import java.io.IOException;
import java.io.InputStream;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Loads LuaJ, and the code that uses it, with calls to {@link ScriptThread} in every method, loop and array allocation.
 * LuaJ's own hook counts only Lua instructions, but one call of {@code string.find} or {@code string.rep} can take any
 * time or memory. It also replaces the methods of LuaJ that give wrong results.
 */
final class MeteringClassLoader extends ClassLoader {
    private static final String GLUE = MeteringClassLoader.class.getPackageName() + ".lua.";
    private static final String METER = Type.getInternalName(ScriptThread.class);

    private static final String CORRECTIONS = GLUE.replace('.', '/') + "LuaCorrections";

    /**
     * The methods of LuaJ that are replaced, each with the name of its replacement, which takes the receiver as its
     * first argument.
     */
    private static final Map<String, String> REPLACED = Map.of(
            "LuaDouble.tojstring()Ljava/lang/String;", "tojstring",
            "LuaString.scannumber()D", "scannumber",
            "LuaString.scannumber(I)D", "scannumber",
            "LuaString.strcmp(Lorg/luaj/vm2/LuaString;)I", "strcmp",
            "LuaTable.rawlen()I", "rawlen",
            "lib.StringLib$MatchState.match_class(II)Z", "matchClass");

    MeteringClassLoader() {
        super("scripts", MeteringClassLoader.class.getClassLoader());
    }

    Interpreter newInterpreter() {
        try {
            return loadClass(GLUE + "LuaInterpreter")
                    .asSubclass(Interpreter.class)
                    .getConstructor()
                    .newInstance();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("The Lua interpreter cannot be loaded.", e);
        }
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith("org.luaj.") && !name.startsWith(GLUE)) {
            return super.loadClass(name, resolve);
        }
        Class<?> loaded = findLoadedClass(name);
        if (loaded != null) {
            return loaded;
        }
        try (InputStream original = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
            ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
            new ClassReader(original).accept(new MeteredClass(writer, name), 0);
            byte[] metered = writer.toByteArray();
            return defineClass(name, metered, 0, metered.length);
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }

    private static final class MeteredClass extends ClassVisitor {
        private final String className;

        MeteredClass(ClassVisitor next, String className) {
            super(Opcodes.ASM9, next);
            this.className = className;
        }

        @Override
        public @Nullable MethodVisitor visitMethod(
                int access, String name, String descriptor, String signature, String[] exceptions) {
            MethodVisitor next = super.visitMethod(access, name, descriptor, signature, exceptions);
            String replacement = REPLACED.get(className.replace("org.luaj.vm2.", "") + "." + name + descriptor);
            if (replacement == null) {
                return new MeteredMethod(
                        next, className.endsWith("LuaTable$NumberValueEntry"), name.equals("<clinit>"));
            }
            String receiver = (access & Opcodes.ACC_STATIC) == 0 ? "L" + className.replace('.', '/') + ";" : "";
            Type call = Type.getMethodType("(" + receiver + descriptor.substring(1));
            next.visitCode();
            int slot = 0;
            for (Type argument : call.getArgumentTypes()) {
                next.visitVarInsn(argument.getOpcode(Opcodes.ILOAD), slot);
                slot += argument.getSize();
            }
            next.visitMethodInsn(Opcodes.INVOKESTATIC, CORRECTIONS, replacement, call.getDescriptor(), false);
            next.visitInsn(call.getReturnType().getOpcode(Opcodes.IRETURN));
            next.visitMaxs(0, 0);
            next.visitEnd();
            return null;
        }
    }

    private static final class MeteredMethod extends MethodVisitor {
        private final Set<Label> passed = new HashSet<>();

        private final boolean isOfNumberEntry;

        /** The JVM runs it under a lock of its class. */
        private final boolean isInitializer;

        MeteredMethod(MethodVisitor next, boolean isOfNumberEntry, boolean isInitializer) {
            super(Opcodes.ASM9, next);
            this.isOfNumberEntry = isOfNumberEntry;
            this.isInitializer = isInitializer;
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            if (isOfNumberEntry && name.equals("tonumber")) {
                super.visitMethodInsn(
                        Opcodes.INVOKESTATIC,
                        CORRECTIONS,
                        "numberOrNil",
                        "(L" + owner + ";" + descriptor.substring(1),
                        false);
            } else if (owner.equals("java/util/Hashtable")) {
                // It calls the metered methods of its keys under its lock.
                addLocks(1);
                super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
                addLocks(-1);
            } else {
                super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
            }
        }

        @Override
        public void visitCode() {
            super.visitCode();
            if (isInitializer) {
                addLocks(1);
            }
            step();
        }

        @Override
        public void visitInsn(int opcode) {
            if (isInitializer && opcode == Opcodes.RETURN) {
                addLocks(-1);
            }
            super.visitInsn(opcode);
        }

        @Override
        public void visitLabel(Label label) {
            passed.add(label);
            super.visitLabel(label);
        }

        @Override
        public void visitJumpInsn(int opcode, Label target) {
            if (passed.contains(target)) {
                step();
            }
            super.visitJumpInsn(opcode, target);
        }

        @Override
        public void visitIntInsn(int opcode, int operand) {
            if (opcode == Opcodes.NEWARRAY) {
                allocate(operand == Opcodes.T_BYTE ? 1 : Integer.BYTES);
            }
            super.visitIntInsn(opcode, operand);
        }

        @Override
        public void visitTypeInsn(int opcode, String type) {
            if (opcode == Opcodes.ANEWARRAY) {
                allocate(Integer.BYTES);
            }
            super.visitTypeInsn(opcode, type);
        }

        private void addLocks(int count) {
            super.visitIntInsn(Opcodes.BIPUSH, count);
            super.visitMethodInsn(Opcodes.INVOKESTATIC, METER, "addLocks", "(I)V", false);
        }

        private void step() {
            super.visitMethodInsn(Opcodes.INVOKESTATIC, METER, "step", "()V", false);
        }

        private void allocate(int elementBytes) {
            super.visitInsn(Opcodes.DUP);
            super.visitIntInsn(Opcodes.BIPUSH, elementBytes);
            super.visitMethodInsn(Opcodes.INVOKESTATIC, METER, "allocate", "(II)V", false);
        }
    }
}
