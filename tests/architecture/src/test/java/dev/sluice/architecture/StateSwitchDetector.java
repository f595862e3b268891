// SPDX-License-Identifier: Apache-2.0
package dev.sluice.architecture;

import com.tngtech.archunit.core.domain.JavaClass;
import dev.sluice.proxy.lifecycle.ProxyState;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.util.List;
import java.util.stream.Stream;

/**
 * Finds switches on lifecycle states in bytecode. Pattern switches call {@code SwitchBootstraps},
 * and enum switches read a {@code $SwitchMap$} field.
 */
final class StateSwitchDetector {

  private static final List<String> STATE_TYPES =
      Stream.of(VirtualClusterState.class, ProxyState.class)
          .map(type -> type.getName().replace('.', '/'))
          .toList();

  private StateSwitchDetector() {}

  /** Returns whether any method switches on a virtual cluster state or the proxy state. */
  static boolean hasStateSwitch(JavaClass javaClass) {
    return parse(javaClass).methods().stream()
        .flatMap(StateSwitchDetector::code)
        .anyMatch(StateSwitchDetector::isSwitchOnState);
  }

  private static boolean isSwitchOnState(CodeElement element) {
    return switch (element) {
      case InvokeDynamicInstruction call ->
          call.bootstrapMethod().owner().displayName().equals("SwitchBootstraps")
              && STATE_TYPES.stream()
                  .anyMatch(call.typeSymbol().parameterType(0).descriptorString()::contains);
      case FieldInstruction field ->
          STATE_TYPES.stream()
              .anyMatch(
                  state ->
                      field
                          .name()
                          .stringValue()
                          .startsWith("$SwitchMap$" + state.replace('/', '$')));
      default -> false;
    };
  }

  private static Stream<CodeElement> code(MethodModel method) {
    return method.code().stream().flatMap(code -> code.elementStream());
  }

  private static ClassModel parse(JavaClass javaClass) {
    var uri = javaClass.getSource().orElseThrow().getUri();
    try (var file = uri.toURL().openStream()) {
      return ClassFile.of().parse(file.readAllBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
