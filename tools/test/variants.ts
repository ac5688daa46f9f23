/** A variant runs the same tests on another runtime or operating system. */
import { prepareDebian13 } from "../../tests/support/lab/debian_13.ts";
import { prepareRhel10, prepareRhel8 } from "../../tests/support/lab/rhel_layout.ts";
import { FALLBACK_DENO_VERSION } from "../denort.ts";
import { prepareUncompiled } from "../uncompiled.ts";

interface Setup {
  /** Replaces `deno test`. */
  readonly command?: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

export type Variant = "debian-13" | "rhel-8" | "rhel-10" | "uncompiled" | "fallback";

export const VARIANTS: Readonly<Record<Variant, () => Promise<Setup> | Setup>> = {
  "debian-13": async () => ({ env: await prepareDebian13() }),
  "rhel-8": async () => ({ env: await prepareRhel8() }),
  "rhel-10": async () => ({ env: await prepareRhel10() }),
  uncompiled: async () => ({ env: await prepareUncompiled() }),
  fallback: () => ({
    command: [
      "npx",
      "-y",
      "--",
      `deno@${FALLBACK_DENO_VERSION}`,
      "test",
      "--preload=./tools/open_libc.ts",
    ],
    // The system's store provides private CAs.
    env: { DENO_TLS_CA_STORE: "mozilla,system" },
  }),
};

const prepared = new Map<Variant, Promise<Setup> | Setup>();

/** Prepares a variant once. */
export async function setupOf(variant: Variant | undefined): Promise<Setup> {
  if (variant === undefined) return { env: {} };
  const setup = prepared.get(variant) ?? VARIANTS[variant]();
  prepared.set(variant, setup);
  return await setup;
}
