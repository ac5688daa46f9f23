/** The Host headers that the status port accepts, as a defence against DNS rebinding. */
import { assertEquals } from "@std/assert";
import { isAllowedHostHeader } from "../../../../src/views/status/mod.ts";

Deno.test("the status port accepts a Host header only with an IP address, localhost or one of the cluster's names", () => {
  const names = ["n1", "Web.Example.org"];
  const own = [
    "127.0.0.1",
    "10.0.0.1:7694",
    "[::1]",
    "[fe80::1]:7694",
    "localhost:7694",
    "n1",
    "N1:7694",
    "web.example.org.",
  ];
  const foreign = [
    "",
    "evil.example.com",
    "n1.evil.example.com:7694",
    "localhost.evil.example.com",
    "127.0.0.1.evil.example.com",
    "n1:7694:7694",
    "n1:",
    "[evil.example.com]x",
  ];
  for (const host of own) assertEquals([host, isAllowedHostHeader(host, names)], [host, true]);
  for (const host of foreign) assertEquals([host, isAllowedHostHeader(host, names)], [host, false]);
});
