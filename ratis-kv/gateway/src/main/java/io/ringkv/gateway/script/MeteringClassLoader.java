package io.ringkv.gateway.script;

import static java.lang.constant.ConstantDescs.CD_int;
import static java.lang.constant.ConstantDescs.CD_void;
import static java.lang.constant.ConstantDescs.MTD_void;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassBuilder;
import java.lang.classfile.ClassElement;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.Label;
import java.lang.classfile.MethodModel;
import java.lang.classfile.MethodTransform;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.NewPrimitiveArrayInstruction;
import java.lang.classfile.instruction.NewReferenceArrayInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.AccessFlag;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Loads LuaJ, and the code that uses it, with calls to {@link ScriptThread} in every method, loop and array allocation.
 * LuaJ's own hook counts only Lua instructions, but one call of {@code string.find} or {@code string.rep} can take any
 * time or memory. It also replaces the methods of LuaJ that give wrong results.
 */
final class MeteringClassLoader extends ClassLoader {
    private static final String GLUE = MeteringClassLoader.class.getPackageName() + ".lua.";
    private static final ClassDesc METER = ClassDesc.of(ScriptThread.class.getName());

    private static final ClassDesc CORRECTIONS = ClassDesc.of(GLUE + "LuaCorrections");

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
            if (original == null) {
                throw new ClassNotFoundException(name);
            }
            ClassFile files = ClassFile.of();
            byte[] metered = files.transformClass(
                    files.parse(original.readAllBytes()), (out, element) -> meter(name, out, element));
            return defineClass(name, metered, 0, metered.length);
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }

    private static void meter(String className, ClassBuilder out, ClassElement element) {
        if (!(element instanceof MethodModel method)) {
            out.with(element);
            return;
        }
        String name = method.methodName().stringValue();
        String replacement = REPLACED.get(className.replace("org.luaj.vm2.", "") + "." + name
                + method.methodType().stringValue());
        if (replacement == null) {
            MeteredCode metered =
                    new MeteredCode(className.endsWith("LuaTable$NumberValueEntry"), name.equals("<clinit>"));
            out.transformMethod(method, MethodTransform.transformingCode(metered));
            return;
        }
        MethodTypeDesc call = method.flags().has(AccessFlag.STATIC)
                ? method.methodTypeSymbol()
                : method.methodTypeSymbol().insertParameterTypes(0, ClassDesc.of(className));
        out.withMethodBody(
                method.methodName(), method.methodType(), method.flags().flagsMask(), code -> {
                    int slot = 0;
                    for (ClassDesc parameter : call.parameterList()) {
                        TypeKind kind = TypeKind.from(parameter);
                        code.loadLocal(kind, slot);
                        slot += kind.slotSize();
                    }
                    code.invokestatic(CORRECTIONS, replacement, call).return_(TypeKind.from(call.returnType()));
                });
    }

    /** Meters the code of one method. */
    private static final class MeteredCode implements CodeTransform {
        private final Set<Label> passed = new HashSet<>();

        private final boolean isOfNumberEntry;

        /** The JVM runs it under a lock of its class. */
        private final boolean isInitializer;

        MeteredCode(boolean isOfNumberEntry, boolean isInitializer) {
            this.isOfNumberEntry = isOfNumberEntry;
            this.isInitializer = isInitializer;
        }

        @Override
        public void atStart(CodeBuilder code) {
            if (isInitializer) {
                addLocks(code, 1);
            }
            step(code);
        }

        @Override
        public void accept(CodeBuilder code, CodeElement element) {
            switch (element) {
                case InvokeInstruction call
                when isOfNumberEntry && call.name().equalsString("tonumber") ->
                    code.invokestatic(
                            CORRECTIONS,
                            "numberOrNil",
                            call.typeSymbol()
                                    .insertParameterTypes(0, call.owner().asSymbol()));
                // A Hashtable calls the metered methods of its keys under its lock.
                case InvokeInstruction call
                when call.owner().name().equalsString("java/util/Hashtable") ->
                    addLocks(addLocks(code, 1).with(call), -1);
                case ReturnInstruction exit
                when isInitializer -> addLocks(code, -1).with(exit);
                case LabelTarget target -> {
                    passed.add(target.label());
                    code.with(target);
                }
                case BranchInstruction jump
                when passed.contains(jump.target()) -> step(code).with(jump);
                case NewPrimitiveArrayInstruction array ->
                    allocate(code, array.typeKind() == TypeKind.BYTE ? 1 : Integer.BYTES)
                            .with(array);
                case NewReferenceArrayInstruction array ->
                    allocate(code, Integer.BYTES).with(array);
                default -> code.with(element);
            }
        }

        private static CodeBuilder addLocks(CodeBuilder code, int count) {
            return code.loadConstant(count).invokestatic(METER, "addLocks", MethodTypeDesc.of(CD_void, CD_int));
        }

        private static CodeBuilder step(CodeBuilder code) {
            return code.invokestatic(METER, "step", MTD_void);
        }

        private static CodeBuilder allocate(CodeBuilder code, int elementBytes) {
            return code.dup()
                    .loadConstant(elementBytes)
                    .invokestatic(METER, "allocate", MethodTypeDesc.of(CD_void, CD_int, CD_int));
        }
    }
}
