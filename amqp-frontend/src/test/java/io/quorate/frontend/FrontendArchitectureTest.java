package io.quorate.frontend;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.quorate.frontend.core.connection.ProtocolQueues;
import io.quorate.raftqueue.api.Broker;
import java.util.Set;

/** Which package may use what. */
@AnalyzeClasses(
    packages = {
      "io.quorate.frontend",
      "io.quorate.amqp",
      "io.quorate.amqp10",
      "io.quorate.mqtt",
      "io.quorate.stomp",
      "io.quorate.streams"
    },
    importOptions = ImportOption.DoNotIncludeTests.class)
class FrontendArchitectureTest {

  private static final String SHARED = "io.quorate.frontend..";
  private static final String[] PROTOCOLS = {
    "io.quorate.amqp..",
    "io.quorate.amqp10..",
    "io.quorate.mqtt..",
    "io.quorate.stomp..",
    "io.quorate.streams.."
  };

  private static final Set<String> CALLS_OF_THE_CORE =
      Set.of("publish", "commit", "consume", "get", "changeCatalog", "purge", "delete");

  @ArchTest
  static void noProtocolUsesAnother(JavaClasses classes) {
    for (String protocol : PROTOCOLS) {
      noClasses()
          .that()
          .resideInAPackage(protocol)
          .should()
          .dependOnClassesThat(resideInAnyPackage(PROTOCOLS).and(not(resideInAPackage(protocol))))
          .because("what protocols share belongs into io.quorate.frontend")
          .check(classes);
    }
  }

  @ArchTest
  static final ArchRule ONLY_THE_CORE_PUBLISHES_CONSUMES_AND_CHANGES_THE_CATALOG =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.quorate.frontend.core..")
          .should()
          .accessTargetWhere(
              describe(
                  "publishes, consumes or changes the catalog",
                  (JavaAccess<?> call) ->
                      call.getTargetOwner().isAssignableTo(Broker.class)
                          && CALLS_OF_THE_CORE.contains(call.getName())))
          .because("a protocol that calls the broker itself has its own copy of the rules");

  @ArchTest
  static final ArchRule ONE_CLASS_CHANGES_THE_QUEUES_OF_AN_MQTT_CLIENT =
      noClasses()
          .that()
          .resideInAPackage("io.quorate.mqtt..")
          .and()
          .haveNameNotMatching(".*[.](SessionStore|ClientClaim|SharedQueues|RevokedWills)")
          .should()
          .accessTargetWhere(
              describe(
                  "declares, binds, changes, takes over or deletes a queue",
                  (JavaAccess<?> call) ->
                      call.getTargetOwner().getSimpleName().equals("ClientClaim")
                          || call.getName().equals("declareForProtocol")
                          || (call.getTargetOwner().isAssignableTo(ProtocolQueues.class)
                              && !Set.of("store", "commit").contains(call.getName()))))
          .because(
              "SessionStore checks the claim; the queues of groups and revoked wills need none");

  @ArchTest
  static final ArchRule PACKAGES_ARE_LAYERED =
      layeredArchitecture()
          .consideringOnlyDependenciesInAnyPackage(SHARED, PROTOCOLS)
          .layer("server")
          .definedBy("io.quorate.frontend.server")
          .layer("channel")
          .definedBy("io.quorate.amqp.channel")
          .layer("engines")
          .definedBy(
              "io.quorate.amqp",
              "io.quorate.amqp.connection",
              "io.quorate.amqp10",
              "io.quorate.mqtt",
              "io.quorate.stomp",
              "io.quorate.streams")
          .layer("core")
          .definedBy("io.quorate.frontend.core..")
          .layer("message")
          .definedBy("io.quorate.frontend.message")
          .layer("transform")
          .definedBy("io.quorate.frontend.transform")
          .whereLayer("server")
          .mayNotBeAccessedByAnyLayer()
          .whereLayer("channel")
          .mayOnlyBeAccessedByLayers("server")
          .whereLayer("engines")
          .mayOnlyBeAccessedByLayers("server", "channel")
          .whereLayer("core")
          .mayOnlyBeAccessedByLayers("server", "channel", "engines")
          .whereLayer("message")
          .mayOnlyBeAccessedByLayers("channel", "engines", "core")
          .whereLayer("transform")
          .mayOnlyBeAccessedByLayers("server", "core");

  @ArchTest
  static final ArchRule NO_IO_OUTSIDE_THE_SERVER =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.quorate.frontend.server")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.netty..", "java.net..", "java.io..")
          .because("connections and channels must be testable without sockets");
}
