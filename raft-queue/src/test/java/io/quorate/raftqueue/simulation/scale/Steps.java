package io.quorate.raftqueue.simulation.scale;

import java.io.IOException;
import java.io.InputStream;
import java.util.HashSet;
import java.util.Set;
import net.bytebuddy.jar.asm.ClassReader;
import net.bytebuddy.jar.asm.ClassVisitor;
import net.bytebuddy.jar.asm.ClassWriter;
import net.bytebuddy.jar.asm.Label;
import net.bytebuddy.jar.asm.MethodVisitor;
import net.bytebuddy.jar.asm.Opcodes;

/**
 * Loads the product's classes again, so that each call of a method and each round of a loop counts
 * one step. So a scan shows wherever it is, and the product needs no counters. For one thread.
 */
public final class Steps extends ClassLoader {

  private static long count;

  Steps() {
    super(Steps.class.getClassLoader());
  }

  public static void step() {
    count++;
  }

  public static long during(Runnable task) {
    long before = count;
    task.run();
    return count - before;
  }

  @Override
  protected synchronized Class<?> loadClass(String name, boolean resolve)
      throws ClassNotFoundException {
    if (!name.startsWith("io.quorate.") || name.equals(Steps.class.getName())) {
      return super.loadClass(name, resolve);
    }
    Class<?> loaded = findLoadedClass(name);
    if (loaded != null) {
      return loaded;
    }
    try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
      if (in == null) {
        throw new ClassNotFoundException(name);
      }
      byte[] code = name.contains(".simulation.") ? in.readAllBytes() : counting(in.readAllBytes());
      return defineClass(name, code, 0, code.length);
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  private static byte[] counting(byte[] code) {
    ClassWriter writer = new ClassWriter(0); // the call leaves the stack as it is
    ClassVisitor visitor =
        new ClassVisitor(Opcodes.ASM9, writer) {
          @Override
          public MethodVisitor visitMethod(
              int access, String name, String descriptor, String signature, String[] exceptions) {
            return new Counting(super.visitMethod(access, name, descriptor, signature, exceptions));
          }
        };
    new ClassReader(code).accept(visitor, 0);
    return writer.toByteArray();
  }

  private static final class Counting extends MethodVisitor {
    private final Set<Label> passed = new HashSet<>();

    Counting(MethodVisitor next) {
      super(Opcodes.ASM9, next);
    }

    private void addStep() {
      String owner = Steps.class.getName().replace('.', '/');
      super.visitMethodInsn(Opcodes.INVOKESTATIC, owner, "step", "()V", false);
    }

    @Override
    public void visitCode() {
      super.visitCode();
      addStep();
    }

    @Override
    public void visitLabel(Label label) {
      passed.add(label);
      super.visitLabel(label);
    }

    @Override
    public void visitJumpInsn(int opcode, Label target) {
      if (passed.contains(target)) {
        addStep();
      }
      super.visitJumpInsn(opcode, target);
    }
  }
}
