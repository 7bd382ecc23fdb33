package io.quorate.chaos.operate;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.sun.net.httpserver.HttpServer;
import io.kubernetes.client.openapi.JSON;
import io.kubernetes.client.openapi.models.V1ConfigMap;
import io.kubernetes.client.openapi.models.V1CronJob;
import io.kubernetes.client.openapi.models.V1Ingress;
import io.kubernetes.client.openapi.models.V1PodDisruptionBudget;
import io.kubernetes.client.openapi.models.V1Secret;
import io.kubernetes.client.openapi.models.V1Service;
import io.kubernetes.client.openapi.models.V1ServiceAccount;
import io.kubernetes.client.openapi.models.V1StatefulSet;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.ClusterDirectory;
import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.cluster.Machine;
import io.quorate.chaos.cluster.Repository;
import io.quorate.chaos.cluster.Requirements;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntUnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;

/**
 * The Helm chart: its manifests follow the schemas of Kubernetes, and nodes run with the settings
 * in them. There is no Kubernetes here.
 */
@Tag("helm")
class KubernetesIT {

  private static final Path CHART = Repository.root().resolve("deploy/kubernetes/quorate");
  private static final String REQUIRED = "image=quorate:test,clusterKeySecret=key";

  private static final String RESTORE =
      "founders=1,restore=/backup/monday,extraVolumes[0].name=backup,"
          + "extraVolumes[0].persistentVolumeClaim.claimName=backup,"
          + "extraVolumeMounts[0].name=backup,extraVolumeMounts[0].mountPath=/backup";

  private static final String BACKUP = "backup.enabled=true,backup.loginSecret=admin";

  private static final String PLATFORM =
      "nodeSelector.disk=ssd,tolerations[0].key=broker,priorityClassName=high,"
          + "affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[0].topologyKey=rack,"
          + "labels.team=shop,annotations.owner=alice,podLabels.tier=data,podAnnotations.mesh=no,"
          + "service.type=LoadBalancer,service.loadBalancerSourceRanges={10.0.0.0/8},"
          + "serviceAccount.create=true,ingress.enabled=true,ingress.host=mq.example,"
          + "ingress.tlsSecret=web,extraEnv[0].name=QUORATE_HEAP,extraEnv[0].value=2g,"
          + "secretSettings.default\\.password.name=user,secretSettings.default\\.password.key=word";

  private static final Map<String, Class<?>> SCHEMAS =
      Map.of(
          "ConfigMap",
          V1ConfigMap.class,
          "CronJob",
          V1CronJob.class,
          "PodDisruptionBudget",
          V1PodDisruptionBudget.class,
          "Ingress",
          V1Ingress.class,
          "ServiceAccount",
          V1ServiceAccount.class,
          "Secret",
          V1Secret.class,
          "Service",
          V1Service.class,
          "StatefulSet",
          V1StatefulSet.class);

  @BeforeAll
  static void findHelm() {
    Requirements.check(
        Machine.obstacle("helm")
            .map(missing -> "needs helm: see https://helm.sh/docs/intro/install"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        REQUIRED,
        "image=quorate:test,clusterKey=pem,tlsSecret=tls,definitionsSecret=definitions,storage.className=fast,storage.size=1Ti",
        REQUIRED + "," + RESTORE,
        REQUIRED + "," + PLATFORM,
        REQUIRED + "," + PLATFORM + "," + BACKUP + ",backup.volumeClaim=saved",
        REQUIRED
            + ","
            + BACKUP
            + ",backup.place=s3://b/p,backup.envSecret=s3,tlsSecret=tls,backup.caSecret=tls",
        REQUIRED + ",replicas=1,founders=1,imagePullSecrets[0].name=registry",
        REQUIRED + ",replicas=5,lostVolumes={1},settings.amqp\\.max-connections=1000000",
      })
  void manifestsFollowTheSchemasOfKubernetes(String values) {
    Map<String, JsonObject> manifests = render(values);
    assertThat(manifests).hasSizeGreaterThanOrEqualTo(6);
    manifests.forEach(
        (name, manifest) -> {
          Class<?> schema = SCHEMAS.get(manifest.get("kind").getAsString());
          JsonElement read = JSON.getGson().toJsonTree(JSON.getGson().fromJson(manifest, schema));
          assertUnchanged(name, manifest, read);
        });
  }

  /** Reading refuses unknown fields, but turns numbers into texts, which Kubernetes does not. */
  private static void assertUnchanged(String path, JsonElement manifest, JsonElement read) {
    if (manifest.isJsonObject()) {
      manifest
          .getAsJsonObject()
          .asMap()
          .forEach(
              (name, value) ->
                  assertUnchanged(path + "." + name, value, read.getAsJsonObject().get(name)));
    } else if (manifest.isJsonArray()) {
      for (int i = 0; i < manifest.getAsJsonArray().size(); i++) {
        assertUnchanged(
            path + "." + i, manifest.getAsJsonArray().get(i), read.getAsJsonArray().get(i));
      }
    } else {
      assertThat(read).as(path).isEqualTo(manifest);
    }
  }

  @Test
  void onlyFoundersWithTheirVolumesFoundTheCluster() {
    JsonObject files =
        render(REQUIRED + ",replicas=5,lostVolumes={1}")
            .get("ConfigMap/quorate-nodes")
            .getAsJsonObject("data");
    assertThat(files.asMap().values())
        .extracting(file -> file.getAsString().startsWith("cluster.join = "))
        .containsExactly(false, true, false, true, true);
  }

  @Test
  void onlyTheFirstPodRestoresABackup() {
    Map<String, JsonObject> manifests = render(REQUIRED + "," + RESTORE);
    assertThat(manifests.get("ConfigMap/quorate-nodes").getAsJsonObject("data").asMap().values())
        .extracting(file -> file.getAsString().contains("cluster.restore = /backup/monday"))
        .containsExactly(true, false, false);
    assertThat(container(manifests).get("volumeMounts").toString()).contains("\"/backup\"");
    assertThat(podTemplate(manifests).toString()).contains("\"claimName\":\"backup\"");
  }

  @Test
  void aNightlyBackupLogsInAndIsNoNodeForTheServices() {
    String values =
        ",backup.place=s3://bucket/prod,backup.envSecret=s3,tlsSecret=tls,serviceAccount.create=true";
    Map<String, JsonObject> manifests = render(REQUIRED + "," + BACKUP + values);
    JsonObject job = manifests.get("CronJob/quorate-backup").getAsJsonObject("spec");

    assertThat(plain(job))
        .contains("schedule:0 2 * * *", "concurrencyPolicy:Forbid", "serviceAccountName:quorate")
        .contains("args:[cluster,backup,s3://bucket/prod,--keep,7d]", "secretRef:{name:s3}")
        .contains("QUORATE_ADMIN,value:quorate-admin:7671", "QUORATE_CA,value:system")
        .contains("QUORATE_PASSWORD,valueFrom:{secretKeyRef:{name:admin,key:password}}")
        .containsOnlyOnce("app.kubernetes.io/name:")
        .contains("app.kubernetes.io/name:quorate-backup");
    assertThat(
            plain(
                render(REQUIRED + "," + BACKUP + ",backup.volumeClaim=saved")
                    .get("CronJob/quorate-backup")))
        .contains("backup,/backup/quorate,", "mountPath:/backup", "claimName:saved")
        .doesNotContain("QUORATE_CA");
    assertThat(render(REQUIRED)).doesNotContainKey("CronJob/quorate-backup");
  }

  @Test
  void aNewClusterKeyRestartsThePods() {
    assertThat(podTemplate(render("image=a,clusterKey=old")))
        .isNotEqualTo(podTemplate(render("image=a,clusterKey=new")));
  }

  @Test
  void thePlatformCanChooseTheUser() {
    assertThat(podTemplate(render(REQUIRED)).toString()).contains("\"runAsUser\":10001");
    assertThat(podTemplate(render(REQUIRED + ",platformChoosesUser=true")).toString())
        .contains("\"runAsNonRoot\":true")
        .doesNotContain("10001");
  }

  @Test
  void theValuesOfAPlatformReachTheirObjects() {
    Map<String, JsonObject> manifests = render(REQUIRED + "," + PLATFORM);
    assertThat(manifests).containsKeys("Ingress/quorate", "ServiceAccount/quorate");
    assertThat(manifests.values())
        .allSatisfy(one -> assertThat(plain(one.get("metadata"))).contains("team:shop", "alice"));
    assertThat(plain(podTemplate(manifests)))
        .contains("nodeSelector:{disk:ssd}", "tolerations:[{key:broker}]", "topologyKey:rack")
        .contains("priorityClassName:high", "serviceAccountName:quorate", "tier:data", "mesh:no")
        .contains("QUORATE_DEFAULT_PASSWORD,valueFrom:{secretKeyRef:{key:word,name:user}}");
    assertThat(manifests.keySet())
        .filteredOn(name -> plain(manifests.get(name)).contains("type:LoadBalancer"))
        .containsExactly("Service/quorate");
  }

  @Test
  void labelsLeaveAloneWhatKubernetesRefusesToChange() {
    JsonObject before = render(REQUIRED).get("StatefulSet/quorate").getAsJsonObject("spec");
    JsonObject after =
        render(REQUIRED + "," + PLATFORM).get("StatefulSet/quorate").getAsJsonObject("spec");
    before.remove("template");
    after.remove("template");
    assertThat(after).isEqualTo(before);
  }

  /** An upgrade with --reuse-values has only the values of the installed chart. */
  @Test
  void laterValuesMayBeMissing() {
    String missing =
        ",service=null,serviceAccount=null,ingress=null,serviceMonitor=null,prometheusRule=null,"
            + "labels=null,annotations=null,podLabels=null,podAnnotations=null,secretSettings=null,"
            + "terminationGracePeriodSeconds=null,backup=null";
    assertThat(render(REQUIRED + missing)).isEqualTo(render(REQUIRED));
  }

  @Test
  void prometheusGetsAllAlertsAndAJobForEachCluster() throws IOException {
    Map<String, JsonObject> manifests =
        render(REQUIRED + ",serviceMonitor.enabled=true,prometheusRule.enabled=true");
    Object alerts =
        new Yaml()
            .load(Files.readString(Repository.root().resolve("deploy/monitoring/alerts.yaml")));
    assertThat(manifests.get("PrometheusRule/quorate").get("spec"))
        .isEqualTo(JSON.getGson().toJsonTree(alerts));
    assertThat(plain(manifests.get("ServiceMonitor/quorate")))
        .containsPattern("port:http.*targetLabel:job,replacement:[^/]+/quorate")
        .doesNotContain("basicAuth");
  }

  @Test
  void onlyAClusterThatWantsBackupsIsAlertedOfHavingNone() {
    String watched = REQUIRED + ",serviceMonitor.enabled=true,prometheusRule.enabled=true";
    Map<String, JsonObject> manifests = render(watched + "," + BACKUP + ",backup.place=s3://b/p");
    assertThat(plain(manifests.get("PrometheusRule/quorate-backup")))
        .contains("alert:QuorateNoBackup", "for:36h")
        .containsPattern("quorate_backup_age_seconds.job=[^/]+/quorate.*== ?-1");
    assertThat(render(watched)).doesNotContainKey("PrometheusRule/quorate-backup");
  }

  @Test
  void prometheusLogsInWithASecret() {
    Map<String, JsonObject> manifests =
        render(REQUIRED + ",serviceMonitor.enabled=true,serviceMonitor.loginSecret=scraper");
    assertThat(plain(manifests.get("ServiceMonitor/quorate")))
        .contains(
            "basicAuth:{username:{name:scraper,key:username},password:{name:scraper,key:password}}");
  }

  @Test
  void theChartHasNoLinksThatACopyWouldBreak() throws IOException {
    try (Stream<Path> files = Files.walk(CHART)) {
      assertThat(files).noneMatch(Files::isSymbolicLink);
    }
  }

  private static String plain(JsonElement element) {
    return element.toString().replace("\"", "");
  }

  @Test
  void growthRestartsNoPod() {
    JsonElement before = podTemplate(render(REQUIRED));
    assertThat(podTemplate(render(REQUIRED + ",replicas=5"))).isEqualTo(before);
    assertThat(podTemplate(render(REQUIRED + ",settings.amqp\\.heartbeat=9s")))
        .isNotEqualTo(before);
  }

  /** Kubernetes turns $$ into $, and then does not expand a name in parentheses after it. */
  @ParameterizedTest
  @CsvSource({"pa$$word,pa$$$$word", "$(POD_NAME),$$(POD_NAME)", "uid=$name$,uid=$$name$$"})
  void dollarsInSettingsAreEscaped(String value, String escaped) {
    assertThat(plain(container(render(REQUIRED + ",settings.default\\.password=" + value))))
        .contains("{name:QUORATE_DEFAULT_PASSWORD,value:" + escaped + "}");
  }

  @Test
  void furtherVariablesCanNameOthers() {
    String variable = ",extraEnv[0].name=QUORATE_NODE_NAME,extraEnv[0].value=$(POD_NAME)";
    assertThat(plain(container(render(REQUIRED + variable))))
        .contains("{name:QUORATE_NODE_NAME,value:$(POD_NAME)}");
  }

  @Test
  void aPodStaysWhileAMajorityNeedsIt(@TempDir Path directory) throws IOException {
    StopHook hook = new StopHook(directory);
    hook.stopStatus = call -> call <= 100 ? 503 : 200;
    hook.readyStatus = call -> call % 20 == 0 ? 200 : 503; // elections do not end the wait
    assertThat(hook.run(render(REQUIRED))).hasSize(1 + 100);
  }

  /** The image of release 0.3.0 lacks the page, and 409 says that no wait helps. */
  @ParameterizedTest
  @ValueSource(ints = {200, 404, 409})
  void aPodThatIsNotNeededStopsAtOnce(int status, @TempDir Path directory) throws IOException {
    StopHook hook = new StopHook(directory);
    hook.stopStatus = call -> status;
    assertThat(hook.run(render(REQUIRED))).hasSize(1);
  }

  @Test
  void aPodStopsIfTheMajorityIsLostAlready(@TempDir Path directory) throws IOException {
    StopHook hook = new StopHook(directory);
    hook.readyStatus = call -> 503;
    assertThat(hook.run(render(REQUIRED))).hasSize(1 + 30);
  }

  @Test
  void aPodStopsIfItsReleaseIsDeleted(@TempDir Path directory) throws IOException {
    StopHook hook = new StopHook(directory);
    hook.service = "other-nodes";
    assertThat(hook.run(render(REQUIRED))).hasSize(1 + 30);
  }

  @Test
  void anOperatorCanEndTheWaitOfAPod(@TempDir Path directory) throws IOException {
    Files.createFile(directory.resolve("stop"));
    assertThat(new StopHook(directory).run(render(REQUIRED))).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"1.27.0,30", "v1.33.5-gke.1,30", "v1.34.0-eks-1,5", "1.35.0,5"})
  void theHookStandsInForMinReadySeconds(String version, String seconds, @TempDir Path directory)
      throws IOException {
    StopHook hook = new StopHook(directory);
    hook.stopStatus = call -> 200;
    assertThat(hook.run(render(REQUIRED, "--kube-version", version))).containsExactly(seconds);
  }

  @Test
  void aPodMayWaitForAWeekUnlessItIsStuck() {
    Map<String, JsonObject> manifests = render(REQUIRED);
    String period = "terminationGracePeriodSeconds";
    JsonObject pod = podTemplate(manifests).getAsJsonObject().getAsJsonObject("spec");
    assertThat(pod.get(period).getAsLong()).isGreaterThan(Duration.ofDays(7).toSeconds());
    assertThat(container(manifests).getAsJsonObject("livenessProbe").get(period).getAsLong())
        .isEqualTo(60);
  }

  @Test
  void theGracePeriodBoundsTheWaitForTheTurn() {
    Map<String, JsonObject> manifests = render(REQUIRED + ",terminationGracePeriodSeconds=3600");
    JsonObject pod = podTemplate(manifests).getAsJsonObject().getAsJsonObject("spec");
    assertThat(pod.get("terminationGracePeriodSeconds").getAsLong()).isEqualTo(3600);
    assertThat(container(manifests).get("lifecycle").toString())
        .contains("-lt 3540 ]", "stop?turn=true");
  }

  /** Runs the script of preStop against given health pages. Its pauses take no time. */
  private static final class StopHook {

    private final Path directory;

    // The statuses by the number of the call, from 1.
    IntUnaryOperator stopStatus = call -> call <= 200 ? 503 : 200;
    IntUnaryOperator readyStatus = call -> 200;

    /** The only name that resolves. */
    String service = "quorate-nodes";

    StopHook(Path directory) {
      this.directory = directory;
    }

    /** Returns the seconds of each pause. */
    List<String> run(Map<String, JsonObject> manifests) throws IOException {
      HttpServer node = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
      serve(node, "/health/stop", stopStatus);
      serve(node, "/health/ready", readyStatus);
      String script =
          container(manifests)
              .getAsJsonObject("lifecycle")
              .getAsJsonObject("preStop")
              .getAsJsonObject("exec")
              .getAsJsonArray("command")
              .get(2)
              .getAsString()
              .replace("/tmp/stop", directory.resolve("stop").toString())
              .replace("/opt/quorate", Repository.root().resolve("node/src/main/dist").toString())
              .replace(":15692", ":" + node.getAddress().getPort());
      String standIns =
          "sleep() { echo \"$1\"; }; getent() { [ \"$2\" = %s ]; }%n".formatted(service);
      node.start();
      try {
        return Command.of("bash", "-c", standIns + script).runSuccessfully().out().lines().toList();
      } finally {
        node.stop(0);
      }
    }

    private static void serve(HttpServer node, String path, IntUnaryOperator status) {
      AtomicInteger calls = new AtomicInteger();
      node.createContext(
          path,
          exchange -> {
            exchange.sendResponseHeaders(status.applyAsInt(calls.incrementAndGet()), -1);
            exchange.close();
          });
    }
  }

  @Test
  void theServiceAndTheIngressFollowThePortOfTheConsole() {
    assertThat(helm(REQUIRED + ",settings.api\\.port=8080").out())
        .contains("{name: api, containerPort: 8080}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "clusterKeySecret=key|image: expected the image",
        "image=a|clusterKey, clusterKeySecret: expected one of both",
        "image=a,clusterKeySecret=key,clusterKey=pem|clusterKey, clusterKeySecret: expected one",
        REQUIRED + ",replicas=1|a majority of its 3 founders: expected founders=1",
        REQUIRED + ",restore=/backup|which the others join: expected founders=1",
        REQUIRED + ",backup.enabled=true|backup.loginSecret: expected",
        REQUIRED + "," + BACKUP + "|a pod's own files end with it",
        REQUIRED
            + ","
            + BACKUP
            + ",backup.volumeClaim=a,backup.place=/tmp/b|or a directory in /backup",
        REQUIRED + ",ingress.enabled=true|ingress.host: expected",
        REQUIRED + ",extraEnv[0].name=QUORATE_DATA_DIR|QUORATE_DATA_DIR is set by the chart",
        REQUIRED + "," + PLATFORM + ",settings.default\\.password=a|is in settings too",
        REQUIRED + ",nodes=5|'nodes' not allowed",
        REQUIRED + ",replicas=many|got string, want integer",
        REQUIRED + ",settings.node\\.id=5|node.id is set by the chart",
      })
  void wrongValuesAreExplained(String values, String expected) {
    Command.Result result = helm(values);
    assertThat(result.exitCode()).isNotZero();
    assertThat(result.err()).contains(expected);
  }

  /**
   * Three nodes found a cluster, and one joins. Then a pod gets another address, as after each
   * restart.
   */
  @Test
  void nodesRunWithTheSettingsOfTheirPods() throws Exception {
    try (ClusterDirectory directory = ClusterDirectory.create("kubernetes")) {
      Pods pods = new Pods(directory.path(), render(REQUIRED + ",replicas=4"));
      List<Process> nodes = new ArrayList<>();
      for (int pod = 0; pod < 4; pod++) {
        nodes.add(pods.start(pod));
      }
      pods.awaitHealth(4);

      nodes.get(1).destroy();
      assertThat(nodes.get(1).waitFor(30, TimeUnit.SECONDS)).isTrue();
      pods.move(1);
      pods.start(1);
      pods.awaitHealth(4);
    }
  }

  @Test
  void aClusterContinuesAfterTheLossOfMostVolumes() throws Exception {
    try (ClusterDirectory directory = ClusterDirectory.create("kubernetes-lost")) {
      Pods pods = new Pods(directory.path(), render(REQUIRED));
      List<Process> nodes = List.of(pods.start(0), pods.start(1), pods.start(2));
      pods.awaitHealth(3);
      nodes.forEach(Process::destroyForcibly);
      for (Process node : nodes) {
        node.waitFor();
      }

      pods.loseVolume(1);
      pods.loseVolume(2);
      pods.configure(render(REQUIRED + ",lostVolumes={1,2},lostNodes={2,3}"));
      for (int pod = 0; pod < 3; pod++) {
        pods.start(pod);
      }
      pods.awaitHealth(3);
    }
  }

  /** Pods as processes on loopback. */
  private static final class Pods {

    private final Path directory;
    private final Path distribution;
    private final Map<String, String> environment = new TreeMap<>();
    private final Map<Integer, String> addresses = new TreeMap<>();
    private final String subnet = "127.%d.%d.".formatted(100 + new Random().nextInt(100), 7);

    Pods(Path directory, Map<String, JsonObject> manifests) throws IOException {
      this.directory = directory;
      this.distribution = Repository.prepareDistribution(directory);
      Path mounted = Files.createDirectory(directory.resolve("nodes"));
      int pods = configure(manifests);
      for (JsonElement element : container(manifests).getAsJsonArray("env")) {
        JsonObject variable = element.getAsJsonObject();
        // A pod without the label of a zone gets an empty value.
        String value = variable.has("value") ? variable.get("value").getAsString() : "";
        environment.put(
            variable.get("name").getAsString(),
            value.replace("/etc/quorate/nodes", mounted.toString()));
      }
      Path key = directory.resolve("cluster.pem");
      Files.writeString(
          key,
          Command.of(distribution.resolve("bin/quorate").toString(), "cluster", "key")
              .runSuccessfully()
              .out());
      environment.put("QUORATE_CLUSTER_KEY", key.toString());
      environment.put("QUORATE_HEAP", "256m");
      environment.put(
          "QUORATE_JAVA_OPTS",
          "-XX:TieredStopAtLevel=1 -Djdk.net.hosts.file=" + directory.resolve("hosts"));
      for (int pod = 0; pod < pods; pod++) {
        addresses.put(pod, subnet + (10 + pod));
      }
      writeHosts();
    }

    /** Writes the files of the pods. Returns their number. */
    final int configure(Map<String, JsonObject> manifests) throws IOException {
      JsonObject files = manifests.get("ConfigMap/quorate-nodes").getAsJsonObject("data");
      for (String file : files.keySet()) {
        Files.writeString(directory.resolve("nodes").resolve(file), files.get(file).getAsString());
      }
      return files.size();
    }

    void loseVolume(int pod) throws IOException {
      Files.move(directory.resolve("quorate-" + pod), directory.resolve("lost-" + pod));
    }

    /** Gives a pod another address. */
    void move(int pod) throws IOException {
      addresses.put(pod, subnet + (100 + pod));
      writeHosts();
    }

    private void writeHosts() throws IOException {
      List<String> lines = new ArrayList<>(List.of("127.0.0.1 localhost"));
      addresses.forEach(
          (pod, address) -> lines.add("%s quorate-%d.quorate-nodes".formatted(address, pod)));
      Files.write(directory.resolve("hosts"), lines);
    }

    Process start(int pod) throws IOException {
      String name = "quorate-" + pod;
      Path home = Files.createDirectories(directory.resolve(name));
      ProcessBuilder builder =
          new ProcessBuilder(
                  Machine.inOwnSession(
                      List.of(
                          distribution.resolve("bin/quorate-node").toString(),
                          "--data-dir", // see ClusterDirectory
                          home.resolve("data").toString(),
                          "--bind-host",
                          addresses.get(pod))))
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(home.resolve("log").toFile()));
      environment.forEach(
          (variable, value) ->
              builder.environment().put(variable, value.replace("$(POD_NAME)", name)));
      return builder.start();
    }

    /** Waits until all nodes accept clients and reach each other, with all replicas. */
    void awaitHealth(int nodes) {
      for (String address : addresses.values()) {
        CommandLine quorate = new CommandLine(distribution, address + ":7671");
        Await.until(
            "node at " + address + " sees a healthy cluster",
            Duration.ofMinutes(3),
            () -> {
              URI.create("http://" + address + ":15692/health/ready").toURL().openStream().close();
              if (quorate.reportsBadHealth()) {
                return false;
              }
              JsonObject status = quorate.json("cluster", "status");
              return status.get("health").getAsString().equals("ok")
                  && status.getAsJsonArray("nodes").size() == nodes;
            },
            () -> quorate.run("cluster", "status").output());
      }
    }
  }

  private static JsonElement podTemplate(Map<String, JsonObject> manifests) {
    return manifests.get("StatefulSet/quorate").getAsJsonObject("spec").get("template");
  }

  private static JsonObject container(Map<String, JsonObject> manifests) {
    return podTemplate(manifests)
        .getAsJsonObject()
        .getAsJsonObject("spec")
        .getAsJsonArray("containers")
        .get(0)
        .getAsJsonObject();
  }

  /** The manifests by kind and name. */
  private static Map<String, JsonObject> render(String values, String... options) {
    Command.Result result = helm(values, options);
    assertThat(result.exitCode()).as(result.output()).isZero();
    Map<String, JsonObject> manifests = new TreeMap<>();
    for (Object document : new Yaml().loadAll(result.out())) {
      JsonObject manifest = JSON.getGson().toJsonTree(document).getAsJsonObject();
      String name = manifest.getAsJsonObject("metadata").get("name").getAsString();
      manifests.put(manifest.get("kind").getAsString() + "/" + name, manifest);
    }
    return manifests;
  }

  private static Command.Result helm(String values, String... options) {
    Stream<String> command =
        Stream.of("helm", "template", "quorate", CHART.toString(), "--set", values);
    return Command.of(Stream.concat(command, Stream.of(options)).toArray(String[]::new)).run();
  }
}
