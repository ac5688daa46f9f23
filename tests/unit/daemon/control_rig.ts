/** Opens a control socket for a test. */
import { assert } from "@std/assert";
import { Hono } from "hono";
import { openControlSocket } from "../../../src/daemon/http/control_server.ts";
import type { HttpHandler } from "../../../src/daemon/http/server.ts";

export async function inDirectory(act: (directory: string) => Promise<void>): Promise<void> {
  const directory = await Deno.makeTempDir();
  try {
    await act(directory);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

export async function open(path: string, handler: HttpHandler) {
  const server = await openControlSocket(path, handler);
  assert(server.ok, server.ok ? "" : server.problem);
  return server.value;
}

export const app = new Hono()
  .get("/hello", (context) => context.text("hello"))
  .get("/long", (context) => context.text("é".repeat(300_000)))
  .get("/stream", () => {
    const parts = ["one ", "two ", "three"].map((part) => new TextEncoder().encode(part));
    return new Response(ReadableStream.from(parts));
  })
  .get("/fault", () => {
    throw new Error("boom");
  })
  .post("/echo", async (context) => context.json(await context.req.json(), 409));
