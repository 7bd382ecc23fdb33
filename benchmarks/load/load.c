/* A load generator that takes little CPU time, so that a small machine measures the broker and not the client. It has one thread, one publisher
 * of persistent messages with confirms for each port, and consumers that ack each message.
 *
 * It prints a line when the measured window begins, a line when it ends, and then the figures as JSON. */
#define _GNU_SOURCE
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "amqp.h"

/* The letters that PerfTest also has mean the same. */
static const char USAGE[] =
    "usage: load -p PORT -u QUEUE -z SECONDS [OPTION...]\n"
    "  -w SECONDS  warm-up before the measured seconds; default 0\n"
    "  -x 0|1      publishers; default 1\n"
    "  -y N        consumers; default 1. Several are for a stream, and the publisher waits for them\n"
    "  -e          the queue or stream exists\n"
    "  -Q N        use the existing queues QUEUE-0 to QUEUE-(N-1) in turn. -p can then be repeated: each of the P ports has a publisher and\n"
    "              a consumer, and queue i gets its messages at port i % P and delivers them at port i / P % P\n"
    "  -d          at the end, wait for all messages and close the connections, so that the queues are empty for the next run\n"
    "  -m N        read a stream from its first message, and end after N messages\n"
    "  -s BYTES    size of a body; default 1024\n"
    "  -c N        most unconfirmed messages; default 200\n"
    "  -q N        prefetch; default 200\n"
    "  -r N        messages a second; default: as many as possible\n"
    "  -n          a new connection for each message: connect, declare, publish, await the confirm, close";

enum { SECOND_US = 1000000, MOST_IN_FLIGHT = 1 << 14, MOST_SAMPLES = 1 << 23, LONGEST_NAME = 255, PATIENCE_S = 30 };
enum { MOST_CONSUMERS = 64, MOST_AHEAD = 2000, MOST_PORTS = 9, MOST_QUEUES = 1000, SAMPLING_US = 20000 };

typedef struct {
  uint16_t ports[MOST_PORTS], prefetch;
  const char *queue;
  double warm_up_s, window_s, rate;
  int consumers, port_count, queues;
  bool has_publisher, is_reconnecting, is_declared, is_draining;
  size_t size;
  uint64_t most_unconfirmed, replayed;
} Options;

/* Counts all events, and keeps the latencies of the first MOST_SAMPLES. */
typedef struct {
  uint64_t count;
  int32_t us[MOST_SAMPLES];
} Latencies;

/* Messages are numbered from 1. Confirms can come in any order. */
typedef struct {
  Connection connection;
  uint64_t published, unconfirmed, confirmed_up_to;
  /* By number modulo MOST_IN_FLIGHT; 0 once the message is confirmed. */
  int64_t published_at[MOST_IN_FLIGHT];
} Publisher;

static Options options = {.prefetch = 200, .consumers = 1, .queues = 1, .has_publisher = true, .size = 1024, .most_unconfirmed = 200};
static Publisher publishers[MOST_PORTS];
static char queue_names[MOST_QUEUES][LONGEST_NAME + 1];
static Connection consumers[MOST_CONSUMERS];
static uint64_t published, received;
static Latencies confirms, deliveries;
static uint8_t body[LARGEST_BODY];
static int64_t started_at;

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

/* ---- the publisher */

static int next_queue(void) {
  return (int)(published % (uint64_t)options.queues);
}

static Publisher *next_publisher(void) {
  return &publishers[next_queue() % options.port_count];
}

/* The body begins with the time, from which the consumer gets the latency. */
static int64_t publish(Publisher *publisher) {
  int64_t now = now_us();
  memcpy(body, &now, sizeof now);
  amqp_publish(&publisher->connection, queue_names[next_queue()], body, options.size);
  publisher->published++;
  published++;
  return now;
}

static int64_t next_publish_at(void) {
  return started_at + (options.rate > 0 ? (int64_t)((double)published * SECOND_US / options.rate) : 0);
}

static bool can_publish(void) {
  const Publisher *publisher = next_publisher();
  bool is_far_ahead = options.queues == 1 && options.consumers > 1 && published > received / (uint64_t)options.consumers + MOST_AHEAD;
  return options.has_publisher && !is_far_ahead && publisher->unconfirmed < options.most_unconfirmed &&
         publisher->published - publisher->confirmed_up_to < MOST_IN_FLIGHT && amqp_has_room(&publisher->connection, options.size);
}

static void open_publisher(Publisher *publisher) {
  amqp_open(&publisher->connection, options.ports[publisher - publishers], options.is_declared ? NULL : options.queue);
  amqp_select_confirms(&publisher->connection);
}

/* The latency is that of the whole request. */
static void publish_on_new_connection(Publisher *publisher) {
  int64_t began = now_us();
  open_publisher(publisher);
  publish(publisher);
  amqp_await_confirm(&publisher->connection);
  publisher->confirmed_up_to++;
  amqp_close(&publisher->connection);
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
    publisher->published_at[publisher->published % MOST_IN_FLIGHT] = published_at;
    publisher->unconfirmed++;
  }
}

static void confirm(Publisher *publisher, const Event *event, int64_t now) {
  if (event->number > publisher->published) {
    fail("a confirm of an unknown message: expected at most %" PRIu64 ", got %" PRIu64, publisher->published, event->number);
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
  while (publisher->confirmed_up_to < publisher->published &&
         publisher->published_at[(publisher->confirmed_up_to + 1) % MOST_IN_FLIGHT] == 0) {
    publisher->confirmed_up_to++;
  }
}

/* ---- the consumer */

static void open_consumer(int number) {
  int port = number % options.port_count;
  amqp_open(&consumers[number], options.ports[port], options.is_declared ? NULL : options.queue);
  for (int queue = 0; queue < options.queues; queue++) {
    if (queue / options.port_count % options.port_count == port) {
      amqp_consume(&consumers[number], queue_names[queue], options.prefetch, options.replayed > 0);
    }
  }
}

static void consume(Connection *consumer, const Event *event, int64_t now) {
  int64_t published_at;
  if (event->kind == BODY_START && event->length >= sizeof published_at) {
    memcpy(&published_at, event->bytes, sizeof published_at);
    record(&deliveries, now - published_at);
  }
  if (event->is_body_end) {
    amqp_ack_delivery(consumer);
    received++;
  }
}

/* ---- the loop */

/* The publishers come first, then the consumers. */
static Connection *connection_at(int index) {
  return index < options.port_count ? &publishers[index].connection : &consumers[index - options.port_count];
}

static void read_events(int index) {
  Connection *connection = connection_at(index);
  amqp_receive(connection);
  int64_t now = now_us();
  for (Event event; (event = amqp_next_event(connection)).kind != NOTHING;) {
    if (event.kind == CONFIRM && index < options.port_count) {
      confirm(&publishers[index], &event, now);
    } else {
      consume(connection, &event, now);
    }
  }
}

static void run_until(int64_t deadline) {
  int count = options.port_count + options.consumers;
  while (now_us() < deadline && (options.replayed == 0 || received < options.replayed)) {
    publish_due_messages();
    struct pollfd polled[MOST_PORTS + MOST_CONSUMERS];
    for (int i = 0; i < count; i++) {
      /* A connection that is not open has the socket -1, which ppoll ignores, and nothing to send. */
      polled[i] = (struct pollfd){.fd = connection_at(i)->socket, .events = amqp_send(connection_at(i)) ? POLLIN : POLLIN | POLLOUT};
    }
    int64_t wake_at = can_publish() && next_publish_at() < deadline ? next_publish_at() : deadline;
    int64_t wait_us = wake_at - now_us();
    struct timespec timeout = {0};
    if (wait_us > 0) {
      timeout = (struct timespec){.tv_sec = wait_us / SECOND_US, .tv_nsec = wait_us % SECOND_US * 1000};
    }
    ppoll(polled, (nfds_t)count, &timeout, NULL);
    for (int i = 0; i < count; i++) {
      if (polled[i].revents & (POLLIN | POLLHUP | POLLERR)) {
        read_events(i);
      }
    }
  }
}

static void run_for(double seconds) {
  run_until(now_us() + (int64_t)(seconds * SECOND_US));
}

static void drain(void) {
  options.has_publisher = false;
  /* At least once, so that the caller has read the broker's CPU time before the connections close. */
  do {
    run_until(now_us() + SAMPLING_US);
  } while (options.consumers > 0 && received < published);
  for (int i = 0; i < options.port_count + options.consumers; i++) {
    if (connection_at(i)->socket >= 0) {
      amqp_close(connection_at(i));
    }
  }
}

/* ---- options and output */

static double parse_number(int option, double lowest, double highest) {
  char *end;
  double value = strtod(optarg, &end);
  if (end == optarg || *end != '\0' || !(value >= lowest && value <= highest)) {
    fail("invalid -%c: expected a number from %.0f to %.0f, got '%s'", option, lowest, highest, optarg);
  }
  return value;
}

static void add_port(uint16_t port) {
  if (options.port_count == MOST_PORTS) {
    fail("too many ports: expected at most %d", MOST_PORTS);
  }
  options.ports[options.port_count++] = port;
}

static void name_queues(void) {
  for (int i = 0; i < options.queues; i++) {
    if (snprintf(queue_names[i], sizeof queue_names[i], options.queues > 1 ? "%s-%d" : "%s", options.queue, i) > LONGEST_NAME) {
      fail("the name of a queue is too long: expected at most %d bytes", LONGEST_NAME);
    }
  }
}

static void parse_options(int count, char **words) {
  const double day_s = 86400;
  for (int option; (option = getopt(count, words, "p:u:z:w:x:y:s:c:q:r:m:Q:ned")) != -1;) {
    switch (option) {
      case 'p': add_port((uint16_t)parse_number(option, 1, UINT16_MAX)); break;
      case 'Q': options.queues = (int)parse_number(option, 1, MOST_QUEUES); break;
      case 'd': options.is_draining = true; break;
      case 'u': options.queue = optarg; break;
      case 'z': options.window_s = parse_number(option, 0, day_s); break;
      case 'w': options.warm_up_s = parse_number(option, 0, day_s); break;
      case 'x': options.has_publisher = parse_number(option, 0, 1) > 0; break;
      case 'y': options.consumers = (int)parse_number(option, 0, MOST_CONSUMERS); break;
      case 'e': options.is_declared = true; break;
      case 'm': options.replayed = (uint64_t)parse_number(option, 1, 1e15); break;
      case 's': options.size = (size_t)parse_number(option, sizeof(int64_t), LARGEST_BODY); break;
      case 'c': options.most_unconfirmed = (uint64_t)parse_number(option, 1, MOST_IN_FLIGHT); break;
      case 'q': options.prefetch = (uint16_t)parse_number(option, 1, UINT16_MAX); break;
      case 'r': options.rate = parse_number(option, 1, SECOND_US); break;
      case 'n': options.is_reconnecting = true; break;
      default: fail("%s", USAGE);
    }
  }
  if (optind != count || options.port_count == 0 || options.port_count > options.queues || options.queue == NULL || options.window_s <= 0) {
    fail("%s", USAGE);
  }
  if (options.queues > 1) {
    options.is_declared = true;
    options.consumers = options.consumers > 0 ? options.port_count : 0;
  }
  name_queues();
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
  }
}

static void announce(const char *line) {
  puts(line);
  fflush(stdout);
}

int main(int count, char **words) {
  parse_options(count, words);
  /* Ends the program if the broker stops answering. */
  alarm((unsigned)(options.warm_up_s + options.window_s) + PATIENCE_S);
  /* Bodies of zeros would favour a broker that compresses. */
  for (size_t i = 0; i < options.size; i++) {
    body[i] = (uint8_t)random();
  }
  for (int i = 0; i < options.consumers; i++) {
    open_consumer(i);
  }
  for (int i = 0; i < options.port_count; i++) {
    publishers[i].connection.socket = -1;
    if (options.has_publisher && !options.is_reconnecting) {
      open_publisher(&publishers[i]);
    }
  }
  started_at = now_us();
  run_for(options.warm_up_s);

  announce("begin");
  confirms.count = deliveries.count = 0;
  int64_t began = now_us();
  int64_t cpu_before = read_us(CLOCK_PROCESS_CPUTIME_ID);
  run_for(options.window_s);
  double seconds = (double)(now_us() - began) / SECOND_US;
  double cpu_s = (double)(read_us(CLOCK_PROCESS_CPUTIME_ID) - cpu_before) / SECOND_US;
  announce("end");

  printf("{\"seconds\": %.6f, \"client_s\": %.6f", seconds, cpu_s);
  printf(", \"confirmed\": %" PRIu64 ", \"received\": %" PRIu64, confirms.count, deliveries.count);
  print_percentiles("confirm", &confirms);
  print_percentiles("consumer", &deliveries);
  puts("}");
  if (options.is_draining) {
    drain();
  }
  return EXIT_SUCCESS;
}
