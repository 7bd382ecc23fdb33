// An instrumented program whose message becomes a dead letter: node client.js URL. Prints the ids of the trace and of the span of its publish.
'use strict';

const { AmqplibInstrumentation } = require('@opentelemetry/instrumentation-amqplib');
const { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } = require('@opentelemetry/sdk-trace-node');

const own = new InMemorySpanExporter();
const provider = new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(own)] });
provider.register();
new AmqplibInstrumentation().setTracerProvider(provider);

// after the instrumentation, which patches it
const amqp = require('amqplib');

async function main() {
  const connection = await amqp.connect(process.argv[2]);
  const channel = await connection.createConfirmChannel();
  await channel.assertQueue('traced.dead');
  await channel.assertQueue('traced', { deadLetterExchange: '', deadLetterRoutingKey: 'traced.dead' });
  channel.sendToQueue('traced', Buffer.from('order'));
  await channel.waitForConfirms();
  await channel.consume('traced', (message) => channel.reject(message, false));
  await new Promise((resolve) => channel.consume('traced.dead', resolve, { noAck: true }));
  await connection.close();
  await provider.forceFlush();
  const { traceId, spanId } = own.getFinishedSpans().find((span) => span.name.includes('publish')).spanContext();
  console.log(traceId, spanId);
}

main();
