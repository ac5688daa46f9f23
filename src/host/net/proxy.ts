/**
 * Decides which HTTP requests use a proxy. By default, Deno sends every request through the proxy
 * set in the environment, even requests to the arbiter and to other nodes.
 */
import { isInNetwork, parseIpNetwork } from "../../config/mod.ts";

type ClientOptions = Parameters<typeof Deno.createHttpClient>[0];
type Environment = Pick<Deno.Env, "get">;

const spellings = (name: string): readonly string[] => [name.toUpperCase(), name];

const VARIABLES: readonly string[] = ["http_proxy", "https_proxy", "all_proxy", "no_proxy"]
  .flatMap(spellings);

/**
 * Creates an HTTP client that uses a proxy only if `options` specifies one. Deno cannot be told to
 * ignore the proxy environment variables, so they are unset while the client is created.
 */
export function createHttpClientIgnoringProxyEnv(options: ClientOptions): Deno.HttpClient {
  const hidden = Object.entries(Deno.env.toObject()).filter(([name]) => VARIABLES.includes(name));
  for (const [name] of hidden) Deno.env.delete(name);
  try {
    return Deno.createHttpClient(options);
  } finally {
    for (const [name, value] of hidden) Deno.env.set(name, value);
  }
}

export interface SelectedProxy {
  /**
   * The proxy's name in messages. It contains the address, without credentials, and the environment
   * variable that specified the proxy.
   */
  readonly label: string;
  readonly options: Deno.Proxy;
}

/** The environment's proxy for a URL, or null. @throws if the variable is not a URL. */
export function selectProxyForUrl(url: URL, env: Environment = Deno.env): SelectedProxy | null {
  const firstSet = (...names: readonly string[]): string | undefined =>
    names.flatMap(spellings).find((name) => env.get(name));
  const variable = firstSet(`${url.protocol.slice(0, -1)}_proxy`, "all_proxy");
  const exceptions = env.get(firstSet("no_proxy") ?? "no_proxy")?.split(",") ?? [];
  if (variable === undefined || exceptions.some((one) => covers(one.trim(), url))) return null;
  const text = env.get(variable) ?? "";
  const proxy = URL.parse(text.includes("://") ? text : `http://${text}`);
  if (proxy === null) throw new Error(`the proxy in ${variable} is not a URL`);
  const address = `${proxy.protocol}//${proxy.host}`;
  const [username, password] = [proxy.username, proxy.password].map(decodeURIComponent);
  return {
    label: `proxy ${address} from ${variable}`,
    options: { url: address, ...username && { basicAuth: { username, password: password ?? "" } } },
  };
}

/**
 * True if a no_proxy entry matches the URL. An entry is `*`, an address, a network, or a domain
 * with its subdomains.
 */
function covers(entry: string, { hostname }: URL): boolean {
  const network = parseIpNetwork(entry);
  if (network !== null) return isInNetwork(hostname.replaceAll(/[[\]]/g, ""), network);
  return entry === "*" || `.${hostname}`.endsWith(`.${entry.replace(/^\./, "").toLowerCase()}`);
}
