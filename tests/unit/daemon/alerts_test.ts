/** Delivers [[alert]] events to real programs and webhooks. */
import { assertEquals, assertMatch } from "@std/assert";
import { AlertDispatcher } from "../../../src/daemon/alert/alerts.ts";
import { eventually } from "../../support/eventually.ts";
import { alert, lost, onListen } from "./alerts_rig.ts";

Deno.test("each recipient gets all events in order, in Pacemaker's CRM_alert variables", async () => {
  const directory = await Deno.makeTempDir();
  const [program, file] = [`${directory}/by-mail`, `${directory}/mail`];
  await Deno.writeTextFile(
    program,
    `#!/bin/sh\n[ "$CRM_alert_node" = n1 ] && sleep 0.1\n` +
      `echo "$CRM_alert_kind $CRM_alert_node $CRM_alert_desc" >>${file}.$CRM_alert_recipient\n`,
    { mode: 0o755 },
  );
  try {
    const problems: string[] = [];
    const alerts = new AlertDispatcher((text) => problems.push(text));
    const configs = [
      alert(program, { recipients: ["a", "b"] }),
      alert(program, { on: ["fencing"] }),
    ];
    await Promise.all(["n1", "n2"].map((node) => alerts.send(lost(node), configs)));
    for (const recipient of ["a", "b"]) {
      assertEquals(await Deno.readTextFile(`${file}.${recipient}`), "node n1 lost\nnode n2 lost\n");
    }
    assertEquals(problems, []);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("an alert program that fails, hangs or is missing causes one warning per alert", async () => {
  const problems: string[] = [];
  const alerts = new AlertDispatcher((text) => problems.push(text));
  await alerts.send(lost("n1"), [
    alert("/bin/false"),
    alert("/nowhere", { name: "gone" }),
    alert("/usr/bin/yes", { name: "slow", timeout: 300 }),
  ]);
  assertEquals(problems.length, 3);
  assertMatch(
    problems.toSorted().join("\n"),
    /gone: \/nowhere does not exist.*\n.*mail: exit status 1\n.*slow: timed out/,
  );
  await alerts.send(lost("n2"), [alert("/bin/false")]);
  await alerts.send(lost("n2"), [alert("/bin/false", { name: "other" })]);
  assertEquals(problems.length, 4);
  assertMatch(problems[3]!, /other: exit status 1/);
});

Deno.test("a mail alert with several recipients is passed to sendmail as one message with headers and a body", async () => {
  const directory = await Deno.makeTempDir();
  const [sendmail, file] = [`${directory}/sendmail`, `${directory}/mail`];
  const script = `#!/bin/sh\n{ echo "$*"; cat; } >${file}.new; mv ${file}.new ${file}\n`;
  await Deno.writeTextFile(sendmail, script, { mode: 0o755 });
  try {
    const problems: string[] = [];
    const alerts = new AlertDispatcher((text) => problems.push(text), { sendmail });
    await alerts.send(lost("n1"), [alert(null, { mail: ["a@example.org", "b@example.org"] })]);
    assertEquals(problems, []);
    assertMatch(
      await Deno.readTextFile(file),
      /^-t -i\nTo: a@example.org, b@example.org\nSubject: node n1 is dead\n[^]*\n\nnode n1 is dead\n/,
    );
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("hb retries a webhook request after a timeout, but not after HTTP status 404", async () => {
  let asked = 0;
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen }, (request) => {
    if (request.url.endsWith("/gone")) asked += 1;
    return request.url.endsWith("/deaf")
      ? new Promise<Response>((resolve) =>
        request.signal.addEventListener("abort", () => resolve(new Response()))
      )
      : new Response("", { status: 404 });
  });
  const problems: string[] = [];
  const alerts = new AlertDispatcher((text) => problems.push(text), {
    pauses: [1],
    authorities: [],
  });
  const at = (path: string) => `http://127.0.0.1:${server.addr.port}/${path}`;
  void alerts.send(lost("n1"), [
    alert(null, { name: "gone", webhook: at("gone") }),
    alert(null, { name: "deaf", webhook: at("deaf"), timeout: 200 }),
  ]);
  await eventually(() => problems.length === 2);
  assertMatch(
    problems.join("\n"),
    /gone: the server returned HTTP status 404\n.*deaf: no response within 0.2 s. hb retries/,
  );
  assertEquals(asked, 1);
  await alerts.close();
  await server.shutdown();
});

Deno.test("if resource alerts have filled the alert queue, a node alert is still delivered", async () => {
  const directory = await Deno.makeTempDir();
  const [program, file] = [`${directory}/agent`, `${directory}/kinds`];
  await Deno.writeTextFile(program, `#!/bin/sh\necho $CRM_alert_kind >>${file}\n`, { mode: 0o755 });
  try {
    const warnings: string[] = [];
    const alerts = new AlertDispatcher((text) => warnings.push(text));
    const configs = [alert(program, { on: ["node", "resource"] })];
    const started = { kind: "resource", facts: {}, text: "started" } as const;
    const events = [...Array.from({ length: 150 }, () => started), lost("n1")];
    await Promise.all(events.map((event) => alerts.send(event, configs)));
    assertEquals(await Deno.readTextFile(file), `${"resource\n".repeat(100)}node\n`);
    assertEquals(warnings, ["Cannot deliver alert mail: its queue is full (100 resource events)"]);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("a webhook's refusal is logged as one short line without the alert's secrets", async () => {
  const endless = new ReadableStream({
    pull: (stream) => stream.enqueue(new TextEncoder().encode("word ".repeat(999))),
  });
  const cases: readonly (readonly [BodyInit, RegExp])[] = [
    ['{\n  "error": "no field kind"\n}', /400: \{ "error": "no field kind" \}$/],
    ["<html><h1>Bad\x07\r\nrequest</h1></html>", /400: Bad request$/],
    ["no \\/x7, %3Dhunter22 or t0k", /400: no (?!.*(x7|hunter|t0k)).* or /],
    [`cut${" ".repeat(4088)}hunter22`, /400: cut$/],
    [endless, /400: word .{250,300}$/],
  ];
  for (const [body, expected] of cases) {
    await using server = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen },
      () => new Response(body, { status: 400 }),
    );
    const problems: string[] = [];
    const alerts = new AlertDispatcher((text) => problems.push(text), { authorities: [] });
    const webhook = `http://127.0.0.1:${server.addr.port}/x7?key=hunter22`;
    const headers = { Authorization: "Bearer t0k" };
    await alerts.send(lost("n1"), [alert(null, { webhook, headers, timeout: 60_000 })]);
    await alerts.close();
    assertMatch(problems.join(), expected);
  }
});

Deno.test("a recipient that refuses every alert is reported until it accepts one", async () => {
  const alerts = new AlertDispatcher(() => {});
  const config = alert("/bin/sh", { name: "pager" });
  const directory = await Deno.makeTempDir();
  const command = `${directory}/send`;
  const sendWith = async (status: number) => {
    await Deno.writeTextFile(command, `#!/bin/sh\nexit ${status}\n`, { mode: 0o755 });
    await alerts.send(lost("n1"), [{ ...config, command }]);
    return alerts.failing.join();
  };
  try {
    const seen = [];
    for (const status of [1, 1, 0, 1, 1, 2, 0]) seen.push(await sendWith(status));
    assertEquals(seen, ["", "", "", "", "", "pager", ""]);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});
