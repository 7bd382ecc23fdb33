/* A load generator that takes little CPU time, so that a small machine measures the broker and not the client. It has one thread, and one publisher
 * for each port. By default, messages are persistent and confirmed, and consumers ack each of them. With --step, it runs a load of steps.c instead.
 *
 * It prints a line when the measured window begins, a line when it ends, and then the figures as JSON. SIGINT ends the window early. */
#define _GNU_SOURCE
#include <endian.h>
#include <getopt.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "backlog.h"
#include "bodies.h"
#include "protocol.h"
#include "steps.h"

/* The letters that PerfTest also has mean the same. */
static const char USAGE[] =
    "usage: load -p PORT -u QUEUE -z SECONDS [OPTION...]\n"
    "  -P NAME     the protocol: amqp, mqtt, nats or stream; default amqp\n"
    "  -w SECONDS  warm-up before the measured seconds; default 0\n"
    "  -x 0|1      publishers; default 1\n"
    "  -y N        consumers; default 1. Several are for a stream, a topic or -F, and each gets every message\n"
    "  -F          publish to the existing fanout exchange QUEUE; consumer i has the existing queue QUEUE-i\n"
    "  -A N        the publisher stays at most N messages ahead of the consumers; default 2000 if each gets every message\n"
    "  -e          the queue or stream exists\n"
    "  -Q N        use the existing queues QUEUE-0 to QUEUE-(N-1) in turn. -p can then be repeated: each of the P ports has a publisher and\n"
    "              a consumer, and queue i gets its messages at port i % P and delivers them at port i / P % P\n"
    "  -d          at the end, wait for all messages and close the connections, so that the queues are empty for the next run\n"
    "  -a          after the measured seconds, go on measuring until all messages are confirmed and received\n"
    "  -C N        end after N messages are confirmed and received\n"
    "  -D N        end after N messages are received\n"
    "  -m N        read a stream from its first message, and end after N messages\n"
    "  -s BYTES    size of a body; default 1024\n"
    "  -c N        most unconfirmed messages; default 200\n"
    "  -q N        prefetch, or 0 for none with AMQP; default 200\n"
    "  -r N        messages a second; default: as many as possible\n"
    "  -n          a new connection for each message: connect, declare, publish, await the confirm, close\n"
    "  --burst N   the limit of -A moves on after every N received messages, so that the publisher sends N at once; default 1\n"
    "  --transient    transient messages with AMQP, clean sessions with MQTT\n"
    "  --no-confirms  a message counts as confirmed when it is sent; QoS 0 with MQTT\n"
    "  --auto-ack     with AMQP: consumers send no acks\n"
    "  --tls          with AMQP: all connections use TLS\n"
    "  -L FILE     with AMQP: number the messages, and keep their states in this file, which has one byte for each. These options need it:\n"
    "  -M MARK     give each message a random delay, expiration, priority, group or key. A key is its routing key, and replaces an earlier message\n"
    "              With the mark tenant, the messages have the header of that name in turn, and consumers check the order of each tenant\n"
    "  -B N        so many messages in a row have one tenant; default 1\n"
    "  -J US       a consumer works so long on a message before it acks; once for each tenant, and with -q 1\n"
    "  -f N        publish from this number on, and measure the latencies of these messages only; default 0\n"
    "  -N N        so many priorities, groups, keys or tenants; or the messages fall due within so many microseconds\n"
    "  -T US       the first message falls due at this time of the monotonic clock. A latency counts from the time at which a message is due\n"
    "  -O OUTCOME  of a message's first delivery: ack, requeue, reject or hold; default ack\n"
    "  -K N        keep N messages unsettled, and requeue or reject them in random order; needs -D";

static const char STEP_USAGE[] =
    "  --step NAME  one client repeats this step on the existing QUEUE, in place of publishers and consumers. -D counts its operations:\n"
    "    call, direct-call  a request and its reply, through an exclusive queue or by direct reply-to. With two -p, the worker has the first\n"
    "    get                publish --burst messages, await their confirms, and get and ack each\n"
    "    empty-get          get from the empty queue\n"
    "    transaction        publish and commit\n"
    "    channel            publish, close the channel, and open it again\n"
    "    consume            consume and cancel\n"
    "    redeclare          declare the exchange QUEUE, the durable queue QUEUE and their binding again\n"
    "    declare, declare-exclusive  declare, bind and delete a durable or an exclusive queue\n"
    "    subscribe          with MQTT: connect, subscribe to a new topic, and disconnect\n"
    "    replay             with the stream protocol: connect, read the first --burst messages, and close";

enum { SECOND_US = 1000000, MOST_IN_FLIGHT = 1 << 14, MOST_SAMPLES = 1 << 23, PATIENCE_S = 30 };
enum { MOST_AHEAD = 2000, MOST_PORTS = 9, MOST_QUEUES = 1000, SAMPLING_US = 20000 };

typedef struct {
  const Protocol *protocol;
  Target target;
  Backlog backlog;
  const char *step;
  uint16_t ports[MOST_PORTS];
  double warm_up_s, window_s, rate;
  int consumers, port_count, queues;
  bool has_publisher, is_reconnecting, is_draining, is_measured_to_end, has_tls;
  size_t size;
  uint64_t most_unconfirmed, most_ahead, burst, most_published, most_received;
} Options;

/* Counts all events, and keeps the latencies of the first MOST_SAMPLES. */
typedef struct {
  uint64_t count;
  int32_t us[MOST_SAMPLES];
} Latencies;

/* Confirms can come in any order. */
typedef struct {
  Client client;
  uint64_t unconfirmed, confirmed_up_to;
  /* By number modulo MOST_IN_FLIGHT; 0 once the message is confirmed. */
  int64_t published_at[MOST_IN_FLIGHT];
} Publisher;

static Options options = {
    .protocol = &AMQP, .target.prefetch = 200, .backlog.range = 1, .backlog.block = 1, .consumers = 1, .queues = 1, .has_publisher = true,
    .size = 1024, .most_unconfirmed = 200, .burst = 1, .most_published = UINT64_MAX, .most_received = UINT64_MAX};
static Publisher publishers[MOST_PORTS];
static char queue_names[MOST_QUEUES][LONGEST_NAME + 1];
static Client consumers[MOST_CONSUMERS];
static uint64_t published, received;
/* What counts as confirmed in this window, although it has no confirm and so no latency. */
static uint64_t done_without_confirm;
static Latencies confirms, deliveries;
static int64_t started_at;
static volatile sig_atomic_t is_interrupted;

static int64_t read_us(clockid_t clock) {
  struct timespec time;
  clock_gettime(clock, &time);
  return time.tv_sec * SECOND_US + time.tv_nsec / 1000;
}

static int64_t now_us(void) {
  return read_us(CLOCK_MONOTONIC);
}

static void record(Latencies *latencies, int64_t us) {
  if (latencies->count < MOST_SAMPLES) {
    latencies->us[latencies->count] = (int32_t)us;
  }
  latencies->count++;
}

static void name_queue(char *name, const char *format, int number) {
  if (snprintf(name, LONGEST_NAME + 1, format, options.target.name, number) > LONGEST_NAME) {
    fail("the name of a queue is too long: expected at most %d bytes", LONGEST_NAME);
  }
}

/* How many consumers get each message. */
static uint64_t copies(void) {
  return options.queues > 1 && options.consumers > 0 ? 1 : (uint64_t)options.consumers;
}

/* ---- the publisher */

static int next_queue(void) {
  return (int)(published % (uint64_t)options.queues);
}

static Publisher *next_publisher(void) {
  return &publishers[next_queue() % options.port_count];
}

static int64_t publish(Publisher *publisher) {
  int64_t now = now_us();
  uint8_t *body = next_body();
  int64_t due_at = options.target.has_ledger ? mark_message(&publisher->client, options.backlog.first + published, body, now) : now;
  memcpy(body, &(uint64_t){htobe64((uint64_t)due_at)}, TIME_BYTES);
  publisher->client.published++;
  options.protocol->publish(&publisher->client, queue_names[next_queue()], body, options.size);
  published++;
  return now;
}

static int64_t next_publish_at(void) {
  return started_at + (options.rate > 0 ? (int64_t)((double)published * SECOND_US / options.rate) : 0);
}

static bool can_publish(void) {
  const Publisher *publisher = next_publisher();
  bool is_far_ahead = options.most_ahead > 0 && copies() > 0 && published >= received / copies() / options.burst * options.burst + options.most_ahead;
  return options.has_publisher && published < options.most_published && !is_far_ahead && publisher->unconfirmed < options.most_unconfirmed &&
         publisher->client.published - publisher->confirmed_up_to < MOST_IN_FLIGHT && wire_has_room(&publisher->client.wire, options.size);
}

static void open_publisher(Publisher *publisher) {
  options.protocol->open(&publisher->client, options.ports[publisher->client.number]);
}

/* The latency is that of the whole request. */
static void publish_on_new_connection(Publisher *publisher) {
  int64_t began = now_us();
  open_publisher(publisher);
  publish(publisher);
  await_event(&publisher->client, options.protocol->next_event);
  publisher->confirmed_up_to++;
  options.protocol->close(&publisher->client);
  record(&confirms, now_us() - began);
}

static void publish_due_messages(void) {
  for (int64_t now = now_us(); can_publish() && next_publish_at() <= now;) {
    Publisher *publisher = next_publisher();
    if (options.is_reconnecting) {
      publish_on_new_connection(publisher);
      return;
    }
    int64_t published_at = publish(publisher);
    if (options.target.is_unconfirmed) {
      publisher->confirmed_up_to++;
      done_without_confirm++;
    } else {
      publisher->published_at[publisher->client.published % MOST_IN_FLIGHT] = published_at;
      publisher->unconfirmed++;
    }
  }
}

static void confirm(Publisher *publisher, const Event *event, int64_t now) {
  if (event->number > publisher->client.published) {
    fail("a confirm of an unknown message: expected at most %" PRIu64 ", got %" PRIu64, publisher->client.published, event->number);
  }
  uint64_t first = event->is_multiple ? publisher->confirmed_up_to + 1 : event->number;
  for (uint64_t number = first; number > publisher->confirmed_up_to && number <= event->number; number++) {
    int64_t *published_at = &publisher->published_at[number % MOST_IN_FLIGHT];
    if (*published_at != 0) {
      record(&confirms, now - *published_at);
      *published_at = 0;
      publisher->unconfirmed--;
    }
  }
  while (publisher->confirmed_up_to < publisher->client.published &&
         publisher->published_at[(publisher->confirmed_up_to + 1) % MOST_IN_FLIGHT] == 0) {
    publisher->confirmed_up_to++;
  }
}

/* ---- the consumer */

static void open_consumer(int number) {
  int port = number % options.port_count;
  Client *consumer = &consumers[number];
  *consumer = (Client){.target = &options.target, .number = number};
  options.protocol->open(consumer, options.ports[port]);
  if (options.target.is_fan_out) {
    char queue[LONGEST_NAME + 1];
    name_queue(queue, "%s-%d", number);
    options.protocol->subscribe(consumer, queue);
    return;
  }
  for (int queue = 0; queue < options.queues; queue++) {
    if (queue / options.port_count % options.port_count == port) {
      options.protocol->subscribe(consumer, queue_names[queue]);
    }
  }
}

/* ---- the loop */

/* The publishers come first, then the consumers. */
static Client *client_at(int index) {
  return index < options.port_count ? &publishers[index].client : &consumers[index - options.port_count];
}

static void handle_events(int index) {
  int64_t now = now_us();
  for (Event event; (event = options.protocol->next_event(client_at(index))).kind != NOTHING;) {
    if (event.kind == CONFIRM && index < options.port_count) {
      confirm(&publishers[index], &event, now);
    }
    if (event.published_at != 0 && event.number >= options.backlog.first) {
      record(&deliveries, now - (int64_t)event.published_at);
    }
    received += event.kind == DELIVERY && options.target.has_ledger ? settle_delivery(client_at(index), &event, now) : event.count;
  }
}

static bool is_all_settled(void) {
  for (int i = 0; i < options.port_count; i++) {
    if (publishers[i].unconfirmed > 0) {
      return false;
    }
  }
  return received >= published * copies();
}

static bool is_finished(void) {
  return received >= options.most_received || (published >= options.most_published && is_all_settled());
}

static void run_until(int64_t deadline) {
  int count = options.port_count + options.consumers;
  /* The first deliveries can have come with the answer to a subscription, and then no socket announces them. */
  for (int i = options.port_count; i < count && now_us() < deadline; i++) {
    handle_events(i);
  }
  while (now_us() < deadline && !is_finished() && !is_interrupted) {
    publish_due_messages();
    struct pollfd polled[MOST_PORTS + MOST_CONSUMERS];
    for (int i = 0; i < count; i++) {
      /* A connection that is not open has the socket -1, which ppoll ignores, and nothing to send. */
      Wire *wire = &client_at(i)->wire;
      polled[i] = (struct pollfd){.fd = wire->socket, .events = wire_send(wire) ? POLLIN : POLLIN | POLLOUT};
    }
    int64_t wake_at = can_publish() && next_publish_at() < deadline ? next_publish_at() : deadline;
    int64_t job_end = next_job_end();
    int64_t wait_us = (job_end < wake_at ? job_end : wake_at) - now_us();
    struct timespec timeout = {0};
    if (wait_us > 0) {
      timeout = (struct timespec){.tv_sec = wait_us / SECOND_US, .tv_nsec = wait_us % SECOND_US * 1000};
    }
    ppoll(polled, (nfds_t)count, &timeout, NULL);
    for (int i = 0; i < count; i++) {
      if (polled[i].revents & (POLLIN | POLLHUP | POLLERR)) {
        wire_receive(&client_at(i)->wire);
        handle_events(i);
      }
    }
    received += finish_jobs(now_us());
  }
}

static void take_steps_until(int64_t deadline) {
  while (now_us() < deadline && !is_finished() && !is_interrupted) {
    uint64_t count = take_step();
    done_without_confirm += count;
    received += count;
  }
}

static void run_for(double seconds) {
  int64_t deadline = now_us() + (int64_t)(seconds * SECOND_US);
  if (options.step != NULL) {
    take_steps_until(deadline);
  } else {
    run_until(deadline);
  }
}

static void await_all_messages(void) {
  options.most_published = published;
  /* Only the alarm ends this wait early. */
  while (!is_finished()) {
    is_interrupted = false;
    run_for(1);
  }
}

static void drain(void) {
  await_all_messages();
  /* The caller must have read the broker's CPU time before the connections close. */
  usleep(SAMPLING_US);
  close_steps();
  for (int i = 0; i < options.port_count + options.consumers; i++) {
    if (client_at(i)->wire.socket >= 0) {
      options.protocol->close(client_at(i));
    }
  }
}

/* ---- options and output */

static _Noreturn void fail_with_usage(void) {
  fail("%s\n%s", USAGE, STEP_USAGE);
}

static double parse_named_number(const char *option, double lowest, double highest) {
  char *end;
  double value = strtod(optarg, &end);
  if (end == optarg || *end != '\0' || !(value >= lowest && value <= highest)) {
    fail("invalid %s: expected a number from %.0f to %.0f, got '%s'", option, lowest, highest, optarg);
  }
  return value;
}

static double parse_number(int letter, double lowest, double highest) {
  return parse_named_number((char[]){'-', (char)letter, '\0'}, lowest, highest);
}

static void add_port(uint16_t port) {
  if (options.port_count == MOST_PORTS) {
    fail("too many ports: expected at most %d", MOST_PORTS);
  }
  options.ports[options.port_count++] = port;
}

static void add_job_time(int64_t us) {
  if (options.backlog.job_times == MOST_JOB_TIMES) {
    fail("too many times of jobs: expected at most %d", MOST_JOB_TIMES);
  }
  options.backlog.job_us[options.backlog.job_times++] = us;
}

static const Protocol *parse_protocol(void) {
  const Protocol *known[] = {&AMQP, &MQTT, &NATS, &STREAM};
  for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
    if (strcmp(optarg, known[i]->name) == 0) {
      return known[i];
    }
  }
  fail("invalid -P: expected amqp, mqtt, nats or stream, got '%s'", optarg);
}

static int parse_word(int option, const char *const *known, const char *expected) {
  for (int i = 0; known[i] != NULL; i++) {
    if (strcmp(optarg, known[i]) == 0) {
      return i;
    }
  }
  fail("invalid -%c: expected %s, got '%s'", option, expected, optarg);
}

static void check_long_options(void) {
  const Target *target = &options.target;
  if (options.protocol != &AMQP && (target->is_auto_ack || options.has_tls)) {
    fail("--auto-ack and --tls need AMQP");
  }
  if (options.protocol != &AMQP && options.protocol != &MQTT && (target->is_transient || target->is_unconfirmed)) {
    fail("--transient and --no-confirms need AMQP or MQTT");
  }
  if ((target->is_unconfirmed && options.is_reconnecting) || (target->is_auto_ack && target->has_ledger)) {
    fail("-n needs confirms, and -L needs acks");
  }
  if (options.step != NULL && (target->is_auto_ack || target->has_ledger)) {
    fail("--step cannot be combined with --auto-ack or -L");
  }
  if (options.most_ahead > 0 && options.burst > options.most_ahead) {
    fail("invalid --burst: expected at most the %" PRIu64 " of -A, got %" PRIu64, options.most_ahead, options.burst);
  }
}

static void parse_options(int count, char **words) {
  const double day_s = 86400, most_messages = 1e15;
  static const char *const marks[] = {"none", "delay", "expiration", "priority", "group", "key", "tenant", NULL};
  static const char *const outcomes[] = {"ack", "requeue", "reject", "hold", NULL};
  enum { BURST = 256, TRANSIENT, NO_CONFIRMS, AUTO_ACK, TLS, STEP };
  static const struct option long_options[] = {
      {"burst", required_argument, NULL, BURST}, {"transient", no_argument, NULL, TRANSIENT}, {"no-confirms", no_argument, NULL, NO_CONFIRMS},
      {"auto-ack", no_argument, NULL, AUTO_ACK}, {"tls", no_argument, NULL, TLS}, {"step", required_argument, NULL, STEP}, {0}};
  for (int option; (option = getopt_long(count, words, "p:u:z:w:x:y:s:c:q:r:m:Q:P:A:C:D:L:M:N:T:O:K:B:J:f:nedaF", long_options, NULL)) != -1;) {
    switch (option) {
      case 'p': add_port((uint16_t)parse_number(option, 1, UINT16_MAX)); break;
      case 'Q': options.queues = (int)parse_number(option, 1, MOST_QUEUES); break;
      case 'P': options.protocol = parse_protocol(); break;
      case 'F': options.target.is_fan_out = options.target.is_declared = true; break;
      case 'A': options.most_ahead = (uint64_t)parse_number(option, 1, most_messages); break;
      case 'C': options.most_published = (uint64_t)parse_number(option, 1, most_messages); break;
      case 'a': options.is_measured_to_end = true; break;
      case 'd': options.is_draining = true; break;
      case 'u': options.target.name = optarg; break;
      case 'z': options.window_s = parse_number(option, 0, day_s); break;
      case 'w': options.warm_up_s = parse_number(option, 0, day_s); break;
      case 'x': options.has_publisher = parse_number(option, 0, 1) > 0; break;
      case 'y': options.consumers = (int)parse_number(option, 0, MOST_CONSUMERS); break;
      case 'e': options.target.is_declared = true; break;
      case 'm': options.target.is_replay = true; /* fall through */
      case 'D': options.most_received = (uint64_t)parse_number(option, 1, most_messages); break;
      case 's': options.size = (size_t)parse_number(option, TIME_BYTES, LARGEST_AMQP_BODY); break;
      case 'c': options.most_unconfirmed = (uint64_t)parse_number(option, 1, MOST_IN_FLIGHT); break;
      case 'q': options.target.prefetch = (uint16_t)parse_number(option, 0, UINT16_MAX); break;
      case 'r': options.rate = parse_number(option, 1, SECOND_US); break;
      case 'n': options.is_reconnecting = true; break;
      case 'L': options.backlog.path = optarg; break;
      case 'M': options.backlog.mark = (Mark)parse_word(option, marks, "delay, expiration, priority, group, key or tenant"); break;
      case 'N': options.backlog.range = (uint64_t)parse_number(option, 1, most_messages); break;
      case 'T': options.backlog.due_at = (int64_t)parse_number(option, 0, most_messages); break;
      case 'O': options.backlog.outcome = (Outcome)parse_word(option, outcomes, "ack, requeue, reject or hold"); break;
      case 'K': options.backlog.kept = (uint64_t)parse_number(option, 0, MOST_KEPT); break;
      case 'B': options.backlog.block = (uint64_t)parse_number(option, 1, most_messages); break;
      case 'J': add_job_time((int64_t)parse_number(option, 0, day_s * SECOND_US)); break;
      case 'f': options.backlog.first = (uint64_t)parse_number(option, 0, most_messages); break;
      case BURST: options.burst = (uint64_t)parse_named_number("--burst", 1, most_messages); break;
      case TRANSIENT: options.target.is_transient = true; break;
      case NO_CONFIRMS: options.target.is_unconfirmed = true; break;
      case AUTO_ACK: options.target.is_auto_ack = true; break;
      case STEP: options.step = optarg; break;
      case TLS: options.has_tls = true; break;
      default: fail_with_usage();
    }
  }
  int most_ports = options.step != NULL ? 2 : options.queues;
  if (optind != count || options.port_count == 0 || options.port_count > most_ports || options.target.name == NULL || options.window_s <= 0) {
    fail_with_usage();
  }
  if (options.size > LARGEST_BODY && options.protocol != &AMQP) {
    fail("invalid -s: expected at most %d without AMQP, got %zu", LARGEST_BODY, options.size);
  }
  options.target.has_ledger = options.backlog.path != NULL;
  options.backlog.expected = options.most_received;
  bool needs_ledger = options.backlog.mark != NO_MARK || options.backlog.outcome != ACK || options.backlog.first > 0;
  if (options.target.has_ledger ? options.protocol != &AMQP || options.size < TIME_BYTES + NUMBER_BYTES : needs_ledger) {
    fail("-M, -O and -f need -L, and -L needs AMQP and bodies of at least %d bytes", TIME_BYTES + NUMBER_BYTES);
  }
  if (options.backlog.job_times > 0 && (options.backlog.mark != TENANT || options.backlog.range != (uint64_t)options.backlog.job_times)) {
    fail("-J needs -M tenant, and a time for each tenant: expected %" PRIu64 ", got %d", options.backlog.range, options.backlog.job_times);
  }
  if (options.queues > 1) {
    options.target.is_declared = true;
    options.consumers = options.consumers > 0 ? options.port_count : 0;
  }
  if (options.step != NULL) {
    options.target.is_declared = true;
    options.has_publisher = false;
    options.consumers = 0;
  }
  options.backlog.consumers = options.consumers;
  if (options.most_ahead == 0 && copies() > 1) {
    options.most_ahead = MOST_AHEAD;
  }
  check_long_options();
  for (int i = 0; i < options.queues; i++) {
    name_queue(queue_names[i], options.queues > 1 ? "%s-%d" : "%s", i);
  }
}

static int compare_latencies(const void *left, const void *right) {
  int32_t a = *(const int32_t *)left;
  int32_t b = *(const int32_t *)right;
  return (a > b) - (a < b);
}

static void print_percentiles(const char *name, Latencies *latencies) {
  size_t count = latencies->count < MOST_SAMPLES ? latencies->count : MOST_SAMPLES;
  if (count > 0) {
    qsort(latencies->us, count, sizeof latencies->us[0], compare_latencies);
    printf(", \"%s_p50_us\": %" PRId32, name, latencies->us[count / 2]);
    printf(", \"%s_p99_us\": %" PRId32, name, latencies->us[count * 99 / 100]);
    printf(", \"%s_min_us\": %" PRId32 ", \"%s_max_us\": %" PRId32, name, latencies->us[0], name, latencies->us[count - 1]);
  }
}

static void announce(const char *line) {
  puts(line);
  fflush(stdout);
}

static void interrupt(int number) {
  (void)number;
  is_interrupted = true;
}

int main(int count, char **words) {
  parse_options(count, words);
  signal(SIGINT, interrupt);
  if (options.target.has_ledger) {
    open_ledger(&options.backlog);
  }
  make_bodies(options.size, (uint64_t)now_us());
  wire_expect_bodies(options.size);
  if (options.has_tls) {
    wire_use_tls();
  }
  /* An alarm ends the program if the broker stops answering. Each consumer has its own, because a new session can take a broker long. */
  for (int i = 0; i < options.consumers; i++) {
    alarm(PATIENCE_S);
    open_consumer(i);
  }
  alarm((unsigned)(options.warm_up_s + options.window_s) + PATIENCE_S);
  for (int i = 0; i < options.port_count; i++) {
    publishers[i].client = (Client){.wire.socket = -1, .target = &options.target, .is_publisher = true, .number = i};
    if (options.has_publisher && !options.is_reconnecting) {
      open_publisher(&publishers[i]);
    }
  }
  if (options.step != NULL) {
    open_steps(&(Steps){
        .name = options.step, .protocol = options.protocol, .target = options.target, .port = options.ports[options.port_count - 1],
        .worker_port = options.ports[0], .size = options.size, .burst = options.burst});
  }
  started_at = now_us();
  run_for(options.warm_up_s);

  announce("begin");
  confirms.count = deliveries.count = done_without_confirm = 0;
  uint64_t received_before = received;
  int64_t began = now_us();
  begin_ledger_window(began);
  int64_t cpu_before = read_us(CLOCK_PROCESS_CPUTIME_ID);
  run_for(options.window_s);
  if (options.is_measured_to_end) {
    await_all_messages();
  }
  int64_t ended = now_us();
  double seconds = (double)(ended - began) / SECOND_US;
  double cpu_s = (double)(read_us(CLOCK_PROCESS_CPUTIME_ID) - cpu_before) / SECOND_US;
  announce("end");

  printf("{\"seconds\": %.6f, \"client_s\": %.6f", seconds, cpu_s);
  printf(", \"confirmed\": %" PRIu64 ", \"received\": %" PRIu64, confirms.count + done_without_confirm, received - received_before);
  print_percentiles("confirm", &confirms);
  print_percentiles("consumer", &deliveries);
  if (options.target.has_ledger) {
    print_ledger(ended);
  }
  puts("}");
  if (options.is_draining) {
    drain();
  }
  return EXIT_SUCCESS;
}
