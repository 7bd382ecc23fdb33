package io.quorate.raftqueue;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

@AnalyzeClasses(
    packages = "io.quorate.raftqueue",
    importOptions = ImportOption.DoNotIncludeTests.class)
class ArchitectureTest {

  private static final String MODULE = "io.quorate.raftqueue.";

  private static final String[] PURE = {
    MODULE + "operation",
    MODULE + "queue",
    MODULE + "queue.leader..",
    MODULE + "digest",
    MODULE + "queue.storage",
    MODULE + "stream",
    MODULE + "catalog",
    MODULE + "catalog.routing"
  };

  private static final String[] LIBRARIES = {
    "org.apache.ratis..", "io.netty..", "io.grpc..", "io.micrometer.."
  };

  private static final Set<String> CLOCKS =
      Set.of("nanoTime", "currentTimeMillis", "now", "systemUTC", "systemDefaultZone", "sleep");

  private static final Set<String> STREAMS =
      Set.of(
          "java.io.InputStream",
          "java.io.OutputStream",
          "java.io.ByteArrayInputStream",
          "java.io.ByteArrayOutputStream",
          "java.io.DataInputStream",
          "java.io.DataOutputStream",
          "java.io.IOException",
          "java.io.UncheckedIOException",
          "java.io.EOFException",
          "java.io.Serializable");

  @ArchTest
  static final ArchRule replicatedLogicIsPlainJava =
      noClasses()
          .that()
          .resideInAnyPackage(PURE)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(LIBRARIES)
          .because(
              "replicated logic must be testable, and readable, without the machinery around it");

  @ArchTest
  static final ArchRule replicatedLogicHasNoClock =
      noClasses()
          .that()
          .resideInAnyPackage(PURE)
          .should()
          .callMethodWhere(
              describe(
                  "reads a clock",
                  (JavaCall<?> call) ->
                      CLOCKS.contains(call.getTarget().getName())
                          && call.getTargetOwner()
                              .getPackageName()
                              .matches("java\\.(lang|time)(\\..*)?")))
          .because("replicas that apply the same entries must reach the same state, whenever");

  @ArchTest
  static final ArchRule replicatedLogicHasNoChance =
      noClasses()
          .that()
          .resideInAnyPackage(PURE)
          .should()
          .dependOnClassesThat(
              describe(
                  "are sources of randomness",
                  type ->
                      type.getName().matches("java\\.util\\..*Random.*")
                          || type.getName().startsWith("java.security.SecureRandom")
                          || type.getName().equals("java.util.UUID")))
          .because("replicas that apply the same entries must reach the same state");

  @ArchTest
  static final ArchRule replicatedLogicHasNoThreads =
      noClasses()
          .that()
          .resideInAnyPackage(PURE)
          .should()
          .dependOnClassesThat(
              describe(
                  "start or wait for threads",
                  type ->
                      type.isAssignableTo(Thread.class)
                          || type.isAssignableTo(java.util.concurrent.Executor.class)
                          || type.isAssignableTo(java.util.concurrent.Future.class)))
          .because("the owner of a state decides which thread touches it");

  @ArchTest
  static final ArchRule replicatedLogicDoesNoIo =
      noClasses()
          .that()
          .resideInAnyPackage(PURE)
          .should()
          .dependOnClassesThat(
              describe(
                  "do I/O beyond the streams they are given",
                  type ->
                      type.getPackageName()
                              .matches("java\\.(nio\\.file|nio\\.channels|net)(\\..*)?")
                          || (type.getPackageName().equals("java.io")
                              && !STREAMS.contains(type.getName()))))
          .because("where bytes come from and go to is the shell's business");

  @ArchTest
  static final ArchRule onlyTheShellKnowsRatisAndGrpc =
      noClasses()
          .that(outside("io.quorate.raftqueue.raft.ratis..", "io.quorate.raftqueue.link.."))
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("org.apache.ratis..", "io.grpc..", "io.netty..")
          .because("Raft's library and the transport must be replaceable in one place");

  @ArchTest
  static final ArchRule noPartKnowsTheWholeMember =
      noClasses()
          .should()
          .dependOnClassesThat()
          .haveFullyQualifiedName(MODULE + "cluster.ClusterMember")
          .because("a part gets its collaborators, and so cannot read one that does not exist yet");

  @ArchTest
  static final ArchRule thePartsOfAMemberHavePrivateFields =
      fields()
          .that()
          .areDeclaredInClassesThat()
          .resideInAPackage(MODULE + "cluster")
          .and()
          .doNotHaveModifier(JavaModifier.SYNTHETIC)
          .should()
          .bePrivate()
          .because("a constructor must show all that a part uses");

  @ArchTest
  static final ArchRule thePartsOfAMemberFormNoCircle =
      slices()
          .assignedFrom(
              new SliceAssignment() {
                @Override
                public SliceIdentifier getIdentifierOf(JavaClass type) {
                  return type.getPackageName().equals(MODULE + "cluster")
                      ? SliceIdentifier.of(type.getName().replaceFirst("\\$.*", ""))
                      : SliceIdentifier.ignore();
                }

                @Override
                public String getDescription() {
                  return "the classes of the package cluster";
                }
              })
          .should()
          .beFreeOfCycles()
          .because("each part is created from complete ones");

  /**
   * Each package uses those that the table of packages.md allows, and all that it lists.
   *
   * @param classes of this module
   */
  @ArchTest
  static void packagesUseWhatTheTableSays(JavaClasses classes) throws IOException {
    Map<String, Set<String>> used = new TreeMap<>();
    for (JavaClass type : classes) {
      Set<String> packages = used.computeIfAbsent(type.getPackageName(), key -> new TreeSet<>());
      type.getDirectDependenciesFromSelf().stream()
          .map(dependency -> dependency.getTargetClass().getPackageName())
          .filter(name -> name.startsWith(MODULE) && !name.equals(type.getPackageName()))
          .forEach(packages::add);
    }
    Map<String, Set<String>> table = tableOfPackages();
    assertThat(table.keySet()).isEqualTo(used.keySet());
    used.forEach((name, uses) -> assertThat(uses).as(name).isEqualTo(table.get(name)));
  }

  /** Rows such as: | `queue` | what it is | `queue.storage` |. */
  private static Map<String, Set<String>> tableOfPackages() throws IOException {
    Map<String, Set<String>> table = new TreeMap<>();
    for (String line : Files.readAllLines(Path.of("../docs/contributing/packages.md"))) {
      String[] cells = line.split("\\|", -1);
      if (cells.length == 5 && cells[1].strip().matches("`[a-z.]+`")) {
        table.put(packages(cells[1]).first(), packages(cells[3]));
      }
    }
    return table;
  }

  private static SortedSet<String> packages(String cell) {
    return Pattern.compile("`([a-z.]+)`")
        .matcher(cell)
        .results()
        .map(match -> MODULE + match.group(1))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static DescribedPredicate<JavaClass> outside(String... packages) {
    return not(resideInAnyPackage(packages))
        .as("reside outside of %s", String.join(", ", packages));
  }
}
