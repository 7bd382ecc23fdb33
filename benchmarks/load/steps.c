#include "steps.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "amqp.h"
#include "bodies.h"

typedef struct {
  const char *name;
  const Protocol *protocol;
  /* This is NULL if each step has its own connection. */
  void (*open)(void);
  uint64_t (*take)(void);
} Step;

static Steps steps;
static const Step *step;
static Target worker_target;
static Client client = {.wire.socket = -1, .target = &steps.target};
static Client worker = {.wire.socket = -1, .target = &worker_target};

static void publish(Client *publisher, const char *queue) {
  if (!wire_has_room(&publisher->wire, steps.size)) {
    wire_flush(&publisher->wire);
  }
  publisher->published++;
  AMQP.publish(publisher, queue, next_body(), steps.size);
}

/* The name is new in each step, and in each run. */
static Name new_name(const char *format) {
  static int count;
  Name name;
  if (snprintf(name.text, sizeof name.text, format, steps.target.name, getpid(), count++) > LONGEST_NAME) {
    fail("a name is too long: expected at most %d bytes", LONGEST_NAME);
  }
  return name;
}

static void open_client(void) {
  steps.protocol->open(&client, steps.port);
}

/* ---- messages */

static void open_call_with(const char *reply_queue) {
  worker_target = steps.target;
  AMQP.open(&worker, steps.worker_port);
  AMQP.subscribe(&worker, steps.target.name);
  steps.target.is_auto_ack = true;
  amqp_consume(&client, client.reply_to = reply_queue);
}

static void open_call(void) {
  static Name reply_queue;
  open_client();
  reply_queue = amqp_declare_queue(&client.wire, "", EXCLUSIVE, NULL);
  open_call_with(reply_queue.text);
}

static void open_direct_call(void) {
  open_client();
  open_call_with("amq.rabbitmq.reply-to");
}

/* A worker acks after its reply, so that a crash loses no call. */
static uint64_t call(void) {
  publish(&client, steps.target.name);
  wire_flush(&client.wire);
  Event request = await_event(&worker, amqp_next_unsettled);
  publish(&worker, worker.received_reply_to.text);
  amqp_settle(&worker, request.tag, ACK);
  wire_flush(&worker.wire);
  await_event(&client, AMQP.next_event);
  return 1;
}

static void open_publisher(void) {
  client.is_publisher = true;
  open_client();
}

static bool get_one(void) {
  amqp_get(&client.wire, steps.target.name);
  Event event;
  do {
    event = await_event(&client, AMQP.next_event);
  } while (event.kind == CONFIRM); /* the confirm of the last message can have overtaken others */
  wire_flush(&client.wire);
  return event.kind == DELIVERY;
}

static uint64_t get(void) {
  for (uint64_t i = 0; i < steps.burst; i++) {
    publish(&client, steps.target.name);
  }
  while (await_event(&client, AMQP.next_event).number < client.published) {
  }
  for (uint64_t i = 0; i < steps.burst; i++) {
    if (!get_one()) {
      fail("a get found the queue empty: expected a confirmed message");
    }
  }
  return steps.burst;
}

static uint64_t empty_get(void) {
  if (get_one()) {
    fail("a get found a message: expected an empty queue");
  }
  return 1;
}

static void open_transactions(void) {
  open_client();
  amqp_select_transactions(&client.wire);
}

static uint64_t transaction(void) {
  publish(&client, steps.target.name);
  amqp_commit(&client.wire);
  return 1;
}

static uint64_t channel(void) {
  publish(&client, steps.target.name);
  amqp_reopen_channel(&client.wire);
  return 1;
}

static uint64_t consume(void) {
  Name tag = amqp_consume(&client, steps.target.name);
  amqp_cancel(&client.wire, tag.text);
  return 1;
}

/* ---- declarations */

static void open_with_exchange(void) {
  open_client();
  amqp_declare_exchange(&client.wire, steps.target.name);
}

static Name declare_and_bind(const char *name, unsigned flags) {
  Name queue = amqp_declare_queue(&client.wire, name, flags, NULL);
  amqp_bind(&client.wire, queue.text, steps.target.name, queue.text);
  return queue;
}

static uint64_t redeclare(void) {
  amqp_declare_exchange(&client.wire, steps.target.name);
  declare_and_bind(steps.target.name, DURABLE);
  return 1;
}

static uint64_t declare_durable(void) {
  amqp_delete_queue(&client.wire, declare_and_bind(new_name("%s-%d-%d").text, DURABLE).text);
  return 1;
}

static uint64_t declare_exclusive(void) {
  amqp_delete_queue(&client.wire, declare_and_bind("", EXCLUSIVE).text);
  return 1;
}

/* ---- connections */

/* Each connection is another device with its own topic. */
static uint64_t subscribe(void) {
  client.number++;
  open_client();
  MQTT.subscribe(&client, new_name("%s/%d/%d/commands").text);
  MQTT.close(&client);
  return 1;
}

static uint64_t replay(void) {
  uint64_t count = 0;
  steps.target.is_replay = true;
  open_client();
  STREAM.subscribe(&client, steps.target.name);
  while (count < steps.burst) {
    count += await_event(&client, STREAM.next_event).count;
  }
  STREAM.close(&client);
  return count;
}

static const Step KNOWN[] = {
    {"call", &AMQP, open_call, call},
    {"direct-call", &AMQP, open_direct_call, call},
    {"get", &AMQP, open_publisher, get},
    {"empty-get", &AMQP, open_client, empty_get},
    {"transaction", &AMQP, open_transactions, transaction},
    {"channel", &AMQP, open_client, channel},
    {"consume", &AMQP, open_client, consume},
    {"redeclare", &AMQP, open_client, redeclare},
    {"declare", &AMQP, open_with_exchange, declare_durable},
    {"declare-exclusive", &AMQP, open_with_exchange, declare_exclusive},
    {"subscribe", &MQTT, NULL, subscribe},
    {"replay", &STREAM, NULL, replay},
};

void open_steps(const Steps *wanted) {
  steps = *wanted;
  for (size_t i = 0; i < sizeof KNOWN / sizeof KNOWN[0]; i++) {
    if (strcmp(steps.name, KNOWN[i].name) == 0 && steps.protocol == KNOWN[i].protocol) {
      step = &KNOWN[i];
    }
  }
  if (step == NULL) {
    fail("invalid --step: the protocol %s has no step '%s'", steps.protocol->name, steps.name);
  }
  if (step->open != NULL) {
    step->open();
  }
}

uint64_t take_step(void) {
  return step->take();
}

void close_steps(void) {
  if (worker.wire.socket >= 0) {
    AMQP.close(&worker);
  }
  if (client.wire.socket >= 0) {
    steps.protocol->close(&client);
  }
}
