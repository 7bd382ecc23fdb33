package io.quorate.node;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.simpleNameEndingWith;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.quorate.amqp.protocol.MethodCodec;
import io.quorate.bridge.remote.SourceKeeper;
import io.quorate.link.v1.BlocksQuery;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.MqttBinding;
import io.quorate.raftqueue.fetch.Fetch;
import io.quorate.raftqueue.fetch.FileSource;
import io.quorate.raftqueue.system.TextFile;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** The rules across modules that Maven cannot enforce. */
@AnalyzeClasses(
    packages = "io.quorate",
    importOptions = {
      ImportOption.DoNotIncludeTests.class,
      ModuleDirectionTest.WithoutMessages.class
    })
class ModuleDirectionTest {

  private static final Pattern GENERATED = Pattern.compile(".*/io/quorate/(admin|link|log)/v1/.*");
  private static final String RAFT_QUEUE = "io.quorate.raftqueue..";
  private static final String BRIDGES = "io.quorate.bridge..";
  private static final String[] BRIDGE_CONNECTIONS = {
    "io.quorate.bridge.net", "io.quorate.bridge.remote"
  };
  private static final String[] RAFT_QUEUE_API = {
    "io.quorate.raftqueue.api..",
    "io.quorate.raftqueue.fetch..",
    "io.quorate.raftqueue.pattern..",
    "io.quorate.raftqueue.selector..",
    "io.quorate.raftqueue.settings..",
    "io.quorate.raftqueue.system..",
    "io.quorate.raftqueue.thread..",
    "io.quorate.raftqueue.tls.."
  };

  private static final String[] FRONTEND = {
    "io.quorate.frontend..",
    "io.quorate.amqp..",
    "io.quorate.amqp10..",
    "io.quorate.mqtt..",
    "io.quorate.stomp..",
    "io.quorate.streams.."
  };

  private static final String[] OLD_DATA = {"io.quorate.raftqueue.legacy..", "io.quorate.legacy.."};

  /** Each area declares its settings in a class such as {@code ShardSettings}. */
  private static final DescribedPredicate<JavaClass> SETTINGS = simpleNameEndingWith("Settings");

  @ArchTest
  static final ArchRule thePackagesOfBridgesHaveNoCycle =
      slices().matching("io.quorate.bridge.(*)..").should().beFreeOfCycles();

  @ArchTest
  static final ArchRule theCoreOfBridgesKnowsNoEndAndNoKind =
      noClasses()
          .that()
          .resideInAPackage("io.quorate.bridge")
          .should()
          .dependOnClassesThat(
              resideInAnyPackage("io.quorate.bridge.*")
                  .and(resideOutsideOfPackages(BRIDGE_CONNECTIONS)))
          .because("the package run puts a bridge together");

  @ArchTest
  static final ArchRule theConnectionsOfBridgesKnowNoBridge =
      noClasses()
          .that()
          .resideInAnyPackage(BRIDGE_CONNECTIONS)
          .should()
          .dependOnClassesThat(
              resideInAnyPackage(BRIDGES).and(resideOutsideOfPackages(BRIDGE_CONNECTIONS)))
          .because("the core of bridges uses them");

  /** The generated MethodCodec reads each method, and stays in the package it was released in. */
  @ArchTest
  static final ArchRule noPackagesFormACycle =
      slices()
          .matching("io.quorate.(**)")
          .should()
          .beFreeOfCycles()
          .ignoreDependency(
              JavaClass.Predicates.belongToAnyOf(MethodCodec.class),
              resideInAnyPackage("io.quorate.amqp.protocol.method"));

  @ArchTest
  static final ArchRule onlyTheMainPackageOfTheNodeDependsOnAllModules =
      noClasses()
          .that()
          .resideInAnyPackage("io.quorate.node.*..")
          .should()
          .dependOnClassesThat(
              resideInAnyPackage(RAFT_QUEUE, "io.quorate.admin..")
                  .or(resideInAnyPackage(FRONTEND))
                  .and(resideOutsideOfPackages(RAFT_QUEUE_API))
                  .and(not(SETTINGS)))
          .because("one package connects the modules");

  @ArchTest
  static final ArchRule configurationDependsOnSettingsAlone =
      classes()
          .that()
          .resideInAPackage("io.quorate.node.config..")
          .should()
          .onlyDependOnClassesThat(
              resideInAnyPackage(
                      "io.quorate.node.config..",
                      "io.quorate.raftqueue.settings..",
                      "java..",
                      "org.jspecify..")
                  .or(SETTINGS)
                  .or(JavaClass.Predicates.belongToAnyOf(TextFile.class)))
          .because("settings are plain values");

  @ArchTest
  static final ArchRule onlyTheStartOfANodeUsesTheReaderOfOldData =
      noClasses()
          .that(resideOutsideOfPackages(OLD_DATA))
          .and()
          .doNotBelongToAnyOf(NodeAssembly.class, DataContents.class)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(OLD_DATA)
          .because("the old formats must not spread");

  @ArchTest
  static final ArchRule httpDependsOnNoOtherPackage =
      noClasses()
          .that()
          .resideInAPackage("io.quorate.node.http..")
          .should()
          .dependOnClassesThat(
              resideInAnyPackage("io.quorate..")
                  .and(resideOutsideOfPackages("io.quorate.node.http..")))
          .because("the node gives it the pages");

  @ArchTest
  static final ArchRule adminApisCallTheCoreForMessagesAndQueues =
      noClasses()
          .that()
          .resideInAPackage("io.quorate.admin..")
          .should()
          .accessTargetWhere(
              ofBroker("publish", "commit", "consume", "get", "purge", "purgeBy", "delete"))
          .because("Messages and VhostOperations have the rules of clients");

  @ArchTest
  static final ArchRule onlyTheServicesOfAdminChangeTheCatalog =
      noClasses()
          .that()
          .resideInAPackage("io.quorate.admin..")
          .and()
          .resideOutsideOfPackages("io.quorate.admin.service..", "io.quorate.admin.definitions..")
          .should()
          .accessTargetWhere(ofBroker("changeCatalog"))
          .because("gRPC and HTTP only translate");

  @ArchTest
  static final ArchRule onlyTheLocalEndsOfBridgesConsume =
      noClasses()
          .that()
          .resideInAPackage(BRIDGES)
          .and()
          .resideOutsideOfPackage("io.quorate.bridge.local..")
          .should()
          .accessTargetWhere(ofBroker("consume", "get"))
          .because("they get the rules of clients from VhostOperations");

  @ArchTest
  static final ArchRule messagesWithoutAConnectionPassTheIntake =
      noClasses()
          .that()
          .resideInAnyPackage(BRIDGES, "io.quorate.frontend.core..")
          .and()
          .haveNameNotMatching(".*[.](Intake|Publishing|ProtocolQueues|NamedConsumer|StreamFeed)")
          .should()
          .accessTargetWhere(ofBroker("publish", "commit"))
          .because("Intake has their rules; the other four serve connections, or store offsets");

  @ArchTest
  static final ArchRule messagesAreRoutedOnACurrentCatalog =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.quorate.raftqueue.catalog..")
          .and()
          // SavedLetters routes the letters of a backup by the catalog of the same backup.
          .haveNameNotMatching(".*[.](Catalog|CurrentCatalog|DeadLetterForwarder|SavedLetters)")
          .and()
          .haveNameNotMatching(
              ".*[.](PreviewResource|DeadLetterQueues|LetterRoutes|RouteProbe|KeyHeaders|RetainedExchange|SuperStreams|mqtt.Deliveries|EarlierWills)")
          .should()
          .accessTargetWhere(
              DescribedPredicate.describe(
                  "is Catalog.route",
                  call ->
                      call.getTargetOwner().isAssignableTo(Catalog.class)
                          && call.getName().equals("route")))
          .because(
              "an old catalog misses queues; the classes of the second list only look at a route");

  @ArchTest
  static final ArchRule oneClassDerivesTheRoleOfAQueue =
      noClasses()
          .that(
              not(
                  named(
                      "QueueRole",
                      // These need the name of the source, or of the deleted queue.
                      "QueueDefinition",
                      "Catalog",
                      "Access",
                      "QueueDeclarations",
                      "QueueCommands",
                      "QueueTable",
                      "QueueTransformation",
                      "Transits")))
          .should()
          .accessTargetWhere(
              DescribedPredicate.describe(
                  "recognizes a special queue",
                  call ->
                      !call.getOriginOwner().equals(call.getTargetOwner())
                          && named("TransitQueue", "Remnant").test(call.getTargetOwner())
                          && List.of("source", "isEndMarker", "formerName")
                              .contains(call.getName())))
          .because("the table in QueueRole says what each role allows");

  @ArchTest
  static final ArchRule theTopicExchangeMatchesTheFiltersOfMqtt =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.quorate.raftqueue.catalog.routing")
          .and(not(named("MqttBinding")))
          .should()
          .callMethod(MqttBinding.class, "longKey", Map.class)
          .because("routing decides what a session gets, and the session delivers all of it");

  @ArchTest
  static final ArchRule theKeeperOfARemoteSourceOnlyDecides =
      classes()
          .that(JavaClass.Predicates.belongToAnyOf(SourceKeeper.class))
          .should()
          .onlyDependOnClassesThat(
              resideInAnyPackage("java.lang..", "io.quorate.bridge.remote")
                  .and(not(named("Connections", "RemoteBroker", "System", "Thread")))
                  .or(named("TimeUnit")))
          .because("its simulation has neither a connection nor a clock");

  @ArchTest
  static final ArchRule onlyTheKeeperActsOnAutoDelete =
      noClasses()
          .that(
              not(
                  named(
                      "SourceKeeper", "RemoteQueue", "AutoDelete", "QueueInquiry", "RemoteSource")))
          .should()
          .accessFieldWhere(JavaAccess.Predicates.targetOwner(named("AutoDelete")))
          .because("the others only find out whether a source is auto-delete, or connect by that");

  @ArchTest
  static final ArchRule onlyAnOperationDecidesWhatItsCallsAudit =
      noClasses()
          .that()
          .resideInAnyPackage("io.quorate.admin.grpc..", "io.quorate.admin.http..")
          .should()
          .dependOnClassesThat(named("AuditLog"))
          .because("gRPC and HTTP must not disagree about changes and secrets");

  @ArchTest
  static final ArchRule onlyAFetchReadsRanges =
      noClasses()
          .that(not(JavaClass.Predicates.belongToAnyOf(Fetch.class)))
          .and()
          .areNotAssignableTo(FileSource.class)
          .should()
          .accessTargetWhere(
              DescribedPredicate.describe(
                  "is FileSource.read",
                  call ->
                      call.getTargetOwner().isAssignableTo(FileSource.class)
                          && call.getName().equals("read")))
          .because("one class paces, verifies, forces, resumes and changes the source");

  @ArchTest
  static final ArchRule onlyASourceAsksAnotherNodeForRanges =
      noClasses()
          .that()
          .areNotAssignableTo(FileSource.class)
          .should()
          .accessTargetWhere(
              DescribedPredicate.describe(
                  "asks for the bytes of a file",
                  call ->
                      named("NodeRpc").test(call.getTargetOwner())
                          && List.of("readCopy", "readSnapshot").contains(call.getName())))
          .because("only a fetch reads a source");

  @ArchTest
  static final ArchRule onlyASourceAsksAnotherNodeForTheBlocksOfAFile =
      noClasses()
          // ReplicaReads answers such a query, and StreamReplicas puts it to its own node.
          .that(not(named("ReplicaReads", "StreamReplicas")))
          .and()
          .areNotAssignableTo(FileSource.class)
          .should()
          .accessField(BlocksQuery.Purpose.class, "COPY")
          .because("only a fetch reads a source");

  /** A node serves only from one level on, so no queue, frontend or bridge has older branches. */
  @ArchTest
  static final ArchRule fewClassesReadTheFeatureLevel =
      noClasses()
          .that(
              not(
                  named(
                      // These apply the entries and open the backups of all levels.
                      "CatalogState",
                      "MoveTable",
                      "MessageApplier",
                      "StreamExits",
                      "BackupRestore",
                      // These know the retry pauses that only leaders of level 5 keep.
                      "Validity",
                      "Redeclarations",
                      "SettingRules",
                      // This gives all others the settings that are in force at the level.
                      "LocalCatalog",
                      // This holds back what exceeds a shared prefetch, as older leaders need it.
                      "Consumers",
                      // This refuses a large body while a replica would not know its parts.
                      "ClusterBodies",
                      // This lets a migration begin where the catalog would refuse its limit.
                      "SizeLimit",
                      // This withholds a message only if the trash can take it.
                      "QueueTransformation",
                      // These store a message of MQTT with added headers only if all nodes read it.
                      "OutgoingLetter",
                      "Intake",
                      // This keeps deleted definitions only if all replicas of the catalog would.
                      "TrashLabels",
                      // These send single messages to the trash only if all replicas would.
                      "RecordedRules",
                      "ClusterTrash",
                      // This says that a trim is final while not all replicas would keep it.
                      "Undo",
                      // This refuses a request that a node of 0.4.0 would take for all messages.
                      "QueueRepairs",
                      // This chooses a retry rule by itself only if the catalog would accept it.
                      "DefinitionsReader",
                      // These raise the level, or hold a node back until it has risen.
                      "Upgrade",
                      "MembershipTask",
                      "LevelGate",
                      "NodeAdmission",
                      "ChangeChecks",
                      "ClusterBackup",
                      "Maintenance",
                      "ProcessGuard",
                      "ReplicaCopier",
                      // These only pass it on: into an entry, a file, another membership or a
                      // greeting.
                      "CatalogReplica",
                      "CatalogQueues",
                      "ShardLeadership",
                      "LeadingReplica",
                      "DefinitionCodec",
                      "CatalogEvents",
                      "ClusterConfig",
                      "MembersAfterLoss",
                      "ReplicaPlanner",
                      "ServerProperties")))
          .should()
          .accessTargetWhere(
              DescribedPredicate.describe(
                  "is the feature level",
                  call ->
                      List.of("level", "isLevelTooLow").contains(call.getName())
                          && !call.getOriginOwner().equals(call.getTargetOwner())
                          && named("Membership", "QueueDefinitions", "CatalogQueues", "ShardState")
                              .test(call.getTargetOwner())))
          .because("each branch on the level is one more way in which the product behaves");

  private static DescribedPredicate<JavaClass> named(String... simpleNames) {
    return DescribedPredicate.describe(
        "are one of " + String.join(", ", simpleNames),
        one -> List.of(simpleNames).contains(one.getSimpleName()));
  }

  /** What protoc generates is large and uses no other code of ours. Its users are still checked. */
  static final class WithoutMessages implements ImportOption {
    @Override
    public boolean includes(Location location) {
      return !location.matches(GENERATED);
    }
  }

  private static DescribedPredicate<JavaAccess<?>> ofBroker(String... methods) {
    return DescribedPredicate.describe(
        "is one of these methods of the broker: " + String.join(", ", methods),
        call ->
            call.getTargetOwner().isAssignableTo(Broker.class)
                && List.of(methods).contains(call.getName()));
  }
}
