package io.quorate.frontend;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/** Which package may use what. */
@AnalyzeClasses(
    packages = {"io.quorate.amqp", "io.quorate.amqp10", "io.quorate.mqtt"},
    importOptions = ImportOption.DoNotIncludeTests.class)
class FrontendArchitectureTest {

  @ArchTest
  static final ArchRule PACKAGES_ARE_LAYERED =
      layeredArchitecture()
          .consideringOnlyDependenciesInAnyPackage(
              "io.quorate.amqp..", "io.quorate.amqp10..", "io.quorate.mqtt..")
          .layer("netty")
          .definedBy("io.quorate.frontend.server")
          .layer("channel")
          .definedBy("io.quorate.amqp.channel")
          .layer("connection")
          .definedBy("io.quorate.amqp.connection")
          .layer("shared")
          .definedBy("io.quorate.amqp")
          .layer("message")
          .definedBy("io.quorate.frontend.message")
          .layer("protocol")
          .definedBy(
              "io.quorate.amqp.protocol..",
              "io.quorate.amqp10.protocol",
              "io.quorate.mqtt.protocol")
          .layer("amqp10")
          .definedBy("io.quorate.amqp10")
          .layer("mqtt")
          .definedBy("io.quorate.mqtt")
          .layer("transform")
          .definedBy("io.quorate.frontend.transform")
          .whereLayer("netty")
          .mayNotBeAccessedByAnyLayer()
          .whereLayer("amqp10")
          .mayOnlyBeAccessedByLayers("netty")
          .whereLayer("mqtt")
          .mayOnlyBeAccessedByLayers("netty")
          .whereLayer("channel")
          .mayOnlyBeAccessedByLayers("netty", "amqp10", "mqtt")
          .whereLayer("connection")
          .mayOnlyBeAccessedByLayers("netty", "channel", "amqp10", "mqtt")
          .whereLayer("message")
          .mayOnlyBeAccessedByLayers("channel", "amqp10", "mqtt")
          .whereLayer("shared")
          .mayOnlyBeAccessedByLayers("netty", "channel", "connection", "message", "amqp10", "mqtt")
          .whereLayer("transform")
          .mayOnlyBeAccessedByLayers("netty", "channel", "shared");

  @ArchTest
  static final ArchRule NO_IO_OUTSIDE_NETTY =
      noClasses()
          .that()
          .resideInAnyPackage("io.quorate.amqp..", "io.quorate.amqp10..", "io.quorate.mqtt..")
          .and()
          .resideOutsideOfPackage("io.quorate.frontend.server")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.netty..", "java.net..", "java.io..")
          .because("connections and channels must be testable without sockets");

  @ArchTest
  static final ArchRule ONLY_THE_API_OF_THE_BROKER =
      noClasses()
          .that()
          .resideInAnyPackage("io.quorate.amqp..", "io.quorate.amqp10..", "io.quorate.mqtt..")
          .should()
          .dependOnClassesThat(
              resideInAPackage("io.quorate..")
                  .and(
                      not(
                          resideInAnyPackage(
                              "io.quorate.amqp..",
                              "io.quorate.amqp10..",
                              "io.quorate.mqtt..",
                              "io.quorate.raftqueue.api",
                              "io.quorate.raftqueue.settings",
                              "io.quorate.raftqueue.thread",
                              "io.quorate.message.v1"))))
          .because("a frontend must not know how queues are replicated");

  @ArchTest
  static final ArchRule NO_RATIS =
      noClasses()
          .that()
          .resideInAnyPackage("io.quorate.amqp..", "io.quorate.amqp10..", "io.quorate.mqtt..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("org.apache.ratis..", "io.grpc..")
          .because("only raft-queue knows Ratis and the links");
}
