/** Generators of every message kind, for property tests. */
import fc from "fast-check";
import type {
  AddressedMessage,
  DecodedPeerMessage,
  WireMessage,
} from "../../../../src/engine/wire/mod.ts";

/** Names that cluster.toml allows, including some that are hazardous as object keys. */
const name = fc.oneof(
  fc.stringMatching(/^[A-Za-z0-9]([A-Za-z0-9_.-]{0,8}[A-Za-z0-9_])?$/),
  fc.constantFrom("prototype", "length", "0", "1e3"),
);
const whole = fc.maxSafeNat();
const counter = fc.maxSafeNat().map((number) => number % 2 ** 48);
const millis = fc.double({ min: 0, max: 1e12, noNaN: true }).map((value) => value + 0);
const sentence = fc.string({ unit: "grapheme", maxLength: 60 });
const orderAction = fc.constantFrom(
  "start",
  "stop",
  "promote",
  "demote",
  "notify",
  "reload",
  "migrate_to",
  "migrate_from",
  "announce",
);
const action = fc.oneof(fc.constantFrom("probe", "monitor"), orderAction);
const role = fc.constantFrom("promoted", "unpromoted", null);
const epoch = fc.record({ counter, node: name, generation: counter });
const maybe = <Value>(some: fc.Arbitrary<Value>) => fc.option(some, { nil: null });
const record = <Value>(value: fc.Arbitrary<Value>) =>
  fc.dictionary(name, value, { noNullPrototype: true, maxKeys: 5 });

const history = fc.record({
  action,
  interval: millis,
  role,
  status: maybe(fc.integer()),
  meaning: sentence,
  reason: sentence,
  wall: millis,
  took: millis,
});

const resource = fc.record({
  state: fc.constantFrom("unknown", "stopped", "started", "failed", "stopFailed"),
  promoted: fc.boolean(),
  migration: maybe(fc.record({ kind: fc.constantFrom("to", "from"), node: name })),
  busy: maybe(action),
  instruction: maybe(fc.record({ epoch, serial: whole, finished: fc.boolean() })),
  failcount: whole,
  failures: fc.array(fc.record({ action, interval: millis, role, count: whole, wall: millis })),
  lastFailure: maybe(history),
  history: fc.array(history, { maxLength: 6 }),
  definition: maybe(name),
  reloadsTo: maybe(name),
  startedFor: maybe(millis),
  remark: maybe(sentence),
});

const keepalive = fc.record({
  kind: fc.constant("keepalive"),
  phase: fc.constantFrom("starting", "ready", "releasing", "leaving", "left"),
  epoch: maybe(epoch),
  coordinator: maybe(name),
  highest: counter,
  leads: maybe(fc.record({ members: fc.array(name), quorum: fc.boolean() })),
  configDigest: name,
  report: whole,
  hears: fc.array(fc.record({
    node: name,
    generation: counter,
    seq: whole,
    alive: fc.boolean(),
    direct: fc.boolean(),
    twins: fc.boolean(),
  })),
  listening: millis,
  succeeds: maybe(counter),
  isolated: fc.boolean(),
  lent: maybe(millis),
  keys: maybe(fc.array(name)),
  terms: maybe(
    fc.record({ inForce: name, number: counter, next: maybe(name), joint: fc.boolean() }),
  ),
  release: fc.record({ version: maybe(sentence), lowest: fc.integer({ min: 1, max: 3 }) })
    .chain(({ lowest, version }) =>
      fc.integer({ min: lowest, max: 9 }).map((highest) => ({ version, lowest, highest }))
    ),
});

const fenceAction = fc.constantFrom("off", "reboot", "on", "status");

const fencing = fc.record({
  attempts: fc.array(
    fc.record({
      id: fc.record({ epoch, serial: whole }),
      target: name,
      generation: counter,
      action: fenceAction,
      device: name,
      by: name,
      because: sentence,
      state: fc.constantFrom("underWay", "done", "failed"),
      why: sentence,
      wall: millis,
      took: millis,
    }),
    { maxLength: 3 },
  ),
  devices: fc.array(
    fc.record({
      device: name,
      state: fc.constantFrom("unknown", "works", "failed"),
      why: sentence,
    }),
    { maxLength: 3 },
  ),
});

const report = fc.record({
  kind: fc.constant("report"),
  base: whole,
  report: fc.record({
    node: name,
    generation: counter,
    version: whole,
    configDigest: name,
    follows: maybe(fc.record({ node: name, epoch })),
    cutOffFor: maybe(millis),
    attributes: record(sentence),
    written: record(fc.record({ generation: counter, serial: whole })),
    fencing: maybe(fencing),
    fenced: record(counter),
    watchdog: maybe(
      fc.record({ armed: fc.boolean(), timeout: millis, problem: maybe(sentence) }),
    ),
    pings: record(fc.boolean()),
    resources: record(resource),
  }),
  gone: fc.array(name),
  settings: record(
    fc.record(
      { value: maybe(sentence), stamp: fc.record({ counter, by: name }), user: name },
      { requiredKeys: ["value", "stamp"] },
    ),
  ),
  blocked: fc.array(
    fc.record({ unit: name, why: sentence, unsureOf: fc.option(name) }),
  ),
  pending: fc.array(fc.record({
    node: name,
    action: fc.constantFrom("off", "reboot", "on"),
    because: sentence,
    problem: maybe(sentence),
  })),
});

const instruct = fc.record({
  kind: fc.constant("instruct"),
  epoch,
  orders: fc.array(fc.record({
    serial: whole,
    resource: name,
    action: orderAction,
    meta: record(sentence),
  })),
});

const fence = fc.record({
  kind: fc.constant("fence"),
  epoch,
  orders: fc.array(fc.record({
    serial: whole,
    target: name,
    targetGeneration: counter,
    device: name,
    action: fenceAction,
    because: sentence,
  })),
});

const write = fc.record({
  kind: fc.constant("write"),
  attributes: fc.array(fc.record({ serial: whole, name, value: maybe(sentence) })),
});

const beat = fc.record({
  kind: fc.constant("beat"),
  as: whole,
  hears: fc.array(whole),
  listening: millis,
  lent: maybe(millis),
});

export const messages: Readonly<
  Record<DecodedPeerMessage["kind"], fc.Arbitrary<DecodedPeerMessage>>
> = {
  keepalive: keepalive as unknown as fc.Arbitrary<DecodedPeerMessage>,
  report: report as unknown as fc.Arbitrary<DecodedPeerMessage>,
  want: fc.record({ kind: fc.constant("want"), lost: fc.array(fc.nat(), { maxLength: 100 }) }),
  instruct: instruct as unknown as fc.Arbitrary<DecodedPeerMessage>,
  fence: fence as unknown as fc.Arbitrary<DecodedPeerMessage>,
  write: write as unknown as fc.Arbitrary<DecodedPeerMessage>,
  getEvents: fc.record({
    kind: fc.constant("getEvents"),
    id: whole,
    bytes: whole,
    offset: fc.nat(1000),
  }),
  events: fc.record({
    kind: fc.constant("events"),
    id: whole,
    offset: fc.nat(1000),
    data: fc.base64String(),
    truncated: fc.boolean(),
    wall: fc.nat(),
  }),
};

/**
 * Generators of every message kind that is sent. This includes short heartbeats, which only refer
 * to the last full heartbeat.
 */
export const sentMessages: Readonly<Record<WireMessage["kind"], fc.Arbitrary<WireMessage>>> = {
  ...messages,
  beat: beat as unknown as fc.Arbitrary<WireMessage>,
};

const nodeGeneration = fc.record({ node: name, generation: counter });

/** Generates a message together with its header. */
export const addressedMessageOf = <Kind extends WireMessage>(message: fc.Arbitrary<Kind>) =>
  fc.record({ to: maybe(nodeGeneration), at: whole, message }) as unknown as fc.Arbitrary<
    AddressedMessage<Kind>
  >;

export const anyMessage: fc.Arbitrary<DecodedPeerMessage> = fc.oneof(...Object.values(messages));
