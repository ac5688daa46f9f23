/** Tests alerts across restarts, outages of a real webhook, and disk faults. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { AlertDispatcher } from "../../../src/daemon/alert/alerts.ts";
import type { AlertConfig } from "../../../src/model/mod.ts";
import type { Alert } from "../../../src/views/status/mod.ts";
import { eventually } from "../../support/eventually.ts";
import { alert, lost, onListen } from "./alerts_rig.ts";
import { stubProperty } from "./replaced.ts";

const HOUR = 3_600_000;

class Site {
  readonly directory = Deno.makeTempDirSync();
  readonly file = `${this.directory}/outbox.json`;
  readonly received: string[] = [];
  readonly problems: string[] = [];
  now = 0;
  statusFor: (text: string) => number = () => 503;
  readonly #server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen }, async (request) => {
    const { text } = await request.json().catch(() => ({ text: "" }));
    const status = this.statusFor(text);
    if (status === 200) this.received.push(text);
    return new Response("", { status });
  });
  targets: readonly AlertConfig[] = [alert(null, {
    webhook: `http://127.0.0.1:${this.#server.addr.port}/sesame`,
    headers: { Authorization: "sesame" },
    on: ["node", "condition"],
  })];
  alerts = this.#start();

  #start(): AlertDispatcher {
    return new AlertDispatcher((text) => this.problems.push(text), {
      directory: this.directory,
      wall: () => this.now,
      pauses: [5],
      authorities: [],
    });
  }

  async send(...events: readonly Alert[]): Promise<void> {
    await Promise.all(events.map((event) => this.alerts.send(event, this.targets)));
  }

  /** Restarts the dispatcher, and ends the outage in between. */
  async restart(): Promise<void> {
    await this.alerts.close();
    await this.alerts.outbox.flush();
    this.statusFor = () => 200;
    this.alerts = this.#start();
    await this.alerts.configure(this.targets);
  }

  logs(pattern: RegExp): Promise<unknown> {
    return eventually(() => pattern.test(this.problems.join()));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.alerts.close();
    await this.alerts.outbox.flush();
    await this.#server.shutdown();
    await Deno.remove(this.directory, { recursive: true });
  }
}

const condition = (code: string, state: string): Alert => ({
  kind: "condition",
  facts: { code, state },
  text: `${code} ${state}`,
});

Deno.test("an alert is saved without secrets, and only the next daemon delivers it", async () => {
  await using site = new Site();
  void site.send(lost("n1"), lost("n2"));
  await site.logs(/503. hb retries/);
  await site.alerts.outbox.flush();
  assertNotMatch(await Deno.readTextFile(site.file), /sesame|127\.0/);
  await site.restart();
  await site.restart();
  assertEquals([...new Set(site.received)], ["node n1 is dead", "node n2 is dead"]);
  assertEquals(site.alerts.outbox.entries, []);
});

Deno.test("after an hour, a recipient gets each condition's last state and five other alerts", async () => {
  await using site = new Site();
  const flaps = Array.from({ length: 30 }, (_, index) => [
    lost(`n${index}`),
    condition("link_down", index % 2 === 0 ? "began" : "ended"),
  ]);
  const sent = site.send(condition("no_quorum", "began"), ...flaps.flat());
  await site.logs(/retries/);
  site.now += HOUR;
  await site.logs(/only the latest/);
  site.statusFor = () => 200;
  await sent;
  assertEquals(site.received.map((text) => text.split(" (delayed since 1970")[0]), [
    "no_quorum began",
    ...[25, 26, 27, 28, 29].map((index) => `node n${index} is dead`),
    "link_down ended",
  ]);
  assertMatch(site.received[0]!, /omitted: 54,/);
  assertEquals(site.problems.length, 2);
});

Deno.test("an alert is dropped with a warning after a day, or with its target", async () => {
  await using site = new Site();
  const expiring = site.send(lost("n1"));
  site.now += 25 * HOUR;
  await expiring;
  await Promise.all([site.send(lost("n2")), site.alerts.configure([])]);
  assertMatch(site.problems.join(), /older than 24 hours.*no longer configured/);
  assertEquals(site.alerts.outbox.entries, []);
});

Deno.test("an alert on which the recipient fails does not block the later ones", async () => {
  await using site = new Site();
  site.statusFor = (text) => text.includes("n1") ? 500 : 200;
  const sent = site.send(lost("n1"), lost("n2"));
  await site.logs(/retries/);
  assertEquals(site.received, []);
  site.now += HOUR / 10;
  await sent;
  assertMatch(site.received.join(), /^node n2/);
  assertMatch(site.problems.join(), /dropped this one: node n1/);
});

Deno.test("a command is retried after exit status 75, and a corrected command gets the alert", async () => {
  await using site = new Site();
  const program = `${site.directory}/page`;
  await Deno.writeTextFile(program, "#!/bin/sh\nexit 75\n", { mode: 0o755 });
  site.targets = [alert(program, { recipients: ["sesame"] })];
  void site.send(lost("n1"));
  await site.logs(/exit status 75. hb retries/);
  await site.alerts.outbox.flush();
  assertNotMatch(await Deno.readTextFile(site.file), /sesame/);
  await site.alerts.configure([alert("/bin/true", { recipients: ["sesame"] })]);
  assertEquals([site.alerts.outbox.entries, site.problems.length], [[], 1]);
});

Deno.test("an outbox that cannot be read or written causes one warning each, and alerts still leave", async () => {
  await using site = new Site();
  await Deno.writeTextFile(site.file, '{"format":2,"entries":[],"unexaminedSince":null}');
  await Deno.mkdir(`${site.file}.new/occupied`, { recursive: true });
  await site.restart();
  for (const node of ["n1", "n2"]) await site.send(lost(node));
  await site.alerts.outbox.flush();
  assertEquals(site.received.length, 2);
  assertMatch(site.problems.join("\n"), /^Cannot read outbox.*\nCannot save outbox.*$/);
});

Deno.test("a hung disk blocks neither a delivery nor the exit", async () => {
  await using site = new Site();
  const disk = Promise.withResolvers<void>();
  using _hung = stubProperty(Deno, "rename", () => disk.promise);
  site.statusFor = () => 200;
  await site.send(lost("n1"));
  await site.alerts.close();
  assert(site.received.length === 1);
  disk.resolve();
});
