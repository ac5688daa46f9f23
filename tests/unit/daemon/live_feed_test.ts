/** Tests the stream of status changes over real connections. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { LiveStatusFeed } from "../../../src/daemon/http/live_feed.ts";
import { HttpServer, UNKNOWN_HTTP_CALLER } from "../../../src/daemon/http/server.ts";
import { eventually } from "../../support/eventually.ts";

const UPDATE = {
  version: "1",
  time: "now",
  state: "ok" as const,
  title: "t",
  icon: "i",
  main: "web on n1",
};

/** Serves the feed while `act` runs, and counts how often the status is rendered. */
async function withFeed(
  act: (fixture: FeedFixture) => Promise<void>,
  maxConnections = 10,
): Promise<void> {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const play: FeedFixture = {
    port: listener.addr.port,
    main: "web on n1",
    made: 0,
    close: () => server.close(),
  };
  const feed = new LiveStatusFeed(
    () => ({ ...UPDATE, main: play.main, time: `${++play.made}` }),
    20,
    200,
  );
  const server = new HttpServer<Deno.TcpConn>({
    listener,
    handler: ({ url }) =>
      url.endsWith("/stream")
        ? new Response(feed.open(), { headers: { "content-type": "text/event-stream" } })
        : new Response("well"),
    bounds: { maxTotal: maxConnections, maxPerPeer: () => maxConnections },
    clientOf: () => ({ peer: "test", caller: UNKNOWN_HTTP_CALLER }),
  });
  try {
    await act(play);
  } finally {
    await server.close();
  }
}

interface FeedFixture {
  readonly port: number;
  main: string;
  made: number;
  close(): Promise<void>;
}

class Listener {
  text = "";
  isOver = false;
  #connection: Deno.Conn | null = null;

  static async open(port: number): Promise<Listener> {
    const listener = new Listener();
    const connection = listener.#connection = await Deno.connect({ hostname: "127.0.0.1", port });
    await connection.write(new TextEncoder().encode("GET /stream HTTP/1.1\r\nHost: a\r\n\r\n"));
    void listener.#read(connection);
    return listener;
  }

  async #read(connection: Deno.Conn): Promise<void> {
    const buffer = new Uint8Array(65536);
    for (;;) {
      const count = await connection.read(buffer).catch(() => null);
      if (count === null) break;
      this.text += new TextDecoder().decode(buffer.subarray(0, count));
    }
    this.isOver = true;
  }

  count(event: string): number {
    return this.text.split(`event: ${event}\n`).length - 1;
  }

  close(): void {
    this.#connection?.close();
  }
}

Deno.test("the status stream sends each status change once, and only keep-alive events while nothing changes", () =>
  withFeed(async (fixture) => {
    const listener = await Listener.open(fixture.port);
    await eventually(() => listener.count("alive") >= 2, "two alive events");
    assertEquals(listener.count("status"), 1);
    assertMatch(
      listener.text,
      /^HTTP\/1\.1 200 OK\r\n[^]*connection: close\r\n\r\nevent: status\n/,
    );
    fixture.main = "web on n2";
    await eventually(() => listener.text.includes("web on n2"), "the change");
    assertEquals(listener.count("status"), 2);
    listener.close();
  }));

Deno.test("if only time counters in the status change, the status stream sends no update before its next keep-alive event", () =>
  withFeed(async (fixture) => {
    const listener = await Listener.open(fixture.port);
    await eventually(() => listener.count("status") === 1, "the status");
    const growing = setInterval(() => fixture.main = `silent for 1m ${fixture.made}s`, 5);
    await eventually(() => fixture.made > 60, "more than 60 status polls");
    clearInterval(growing);
    assert(listener.count("status") < fixture.made / 3, listener.text);
    listener.close();
  }));

Deno.test("the status is rendered once for all clients of the status stream, and not at all if there are no clients", () =>
  withFeed(async (fixture) => {
    const listeners = await Promise.all([1, 2, 3].map(() => Listener.open(fixture.port)));
    await eventually(
      () => listeners.every(({ text }) => text.includes("event")),
      "all listeners have received an event",
    );
    const times = listeners.map(({ text }) => /"time":"(\d+)"/.exec(text)?.[1]);
    assertEquals(new Set(times).size, 1);
    for (const listener of listeners) listener.close();
    let before = -1;
    await eventually(async () => {
      before = fixture.made;
      await new Promise((resolve) => setTimeout(resolve, 200));
      return fixture.made === before;
    }, "the status is no longer polled");
  }));

Deno.test("if the status server is at its connection limit, it closes one status stream to accept a new request", () =>
  withFeed(async (fixture) => {
    const listeners = [await Listener.open(fixture.port), await Listener.open(fixture.port)];
    await eventually(
      () => listeners.every(({ text }) => text.includes("event")),
      "both listeners are connected",
    );
    assertEquals(await (await fetch(`http://127.0.0.1:${fixture.port}/`)).text(), "well");
    await eventually(() => listeners[0]!.isOver, "the first listener has disconnected");
    assertEquals(listeners[1]!.isOver, false);
    await fixture.close();
    await eventually(() => listeners[1]!.isOver, "the second listener has disconnected");
    for (const listener of listeners) listener.close();
  }, 2));
