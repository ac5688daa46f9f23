/**
 * A TLS client that accepts any certificate, for health checks with `insecure = true`.
 *
 * Deno can skip verification only for the whole process, which would include webhooks and the
 * arbiter. So this client uses the host's OpenSSL. OpenSSL reads and writes only memory buffers, and
 * Deno moves their bytes over the socket, so no call blocks.
 */
import { Buffer } from "node:buffer";
import { writeAllBytes } from "../../../host/file/durable_file.ts";

const LIBRARIES: readonly string[] = ["libssl.so.3", "libssl.so.1.1"];

const SYMBOLS = {
  TLS_client_method: { parameters: [], result: "pointer" },
  SSL_CTX_new: { parameters: ["pointer"], result: "pointer" },
  SSL_new: { parameters: ["pointer"], result: "pointer" },
  SSL_free: { parameters: ["pointer"], result: "void" },
  SSL_set0_rbio: { parameters: ["pointer", "pointer"], result: "void" },
  SSL_set0_wbio: { parameters: ["pointer", "pointer"], result: "void" },
  SSL_get_rbio: { parameters: ["pointer"], result: "pointer" },
  SSL_get_wbio: { parameters: ["pointer"], result: "pointer" },
  SSL_ctrl: { parameters: ["pointer", "i32", "i64", "buffer"], result: "i64" },
  SSL_connect: { parameters: ["pointer"], result: "i32" },
  SSL_read: { parameters: ["pointer", "buffer", "i32"], result: "i32" },
  SSL_write: { parameters: ["pointer", "buffer", "i32"], result: "i32" },
  SSL_get_error: { parameters: ["pointer", "i32"], result: "i32" },
  BIO_s_mem: { parameters: [], result: "pointer" },
  BIO_new: { parameters: ["pointer"], result: "pointer" },
  BIO_read: { parameters: ["pointer", "buffer", "i32"], result: "i32" },
  BIO_write: { parameters: ["pointer", "buffer", "i32"], result: "i32" },
  ERR_clear_error: { parameters: [], result: "void" },
  ERR_get_error: { parameters: [], result: "u64" },
  ERR_reason_error_string: { parameters: ["u64"], result: "pointer" },
} as const;

/** Source: openssl/ssl.h and openssl/tls1.h. */
const SSL_ERROR_WANT_READ = 2;
const SSL_ERROR_ZERO_RETURN = 6;
const SSL_CTRL_SET_TLSEXT_HOSTNAME = 55;
const TLSEXT_NAMETYPE_HOST_NAME = 0n;

interface OpenSsl {
  readonly api: Deno.DynamicLibrary<typeof SYMBOLS>["symbols"];
  /** A new context verifies no certificate. */
  readonly context: Deno.PointerObject;
}

let loaded: OpenSsl | null = null;

/** The library stays loaded for the life of the process. */
export const openSsl = (): OpenSsl => loaded ??= loadOpenSsl();

function loadOpenSsl(): OpenSsl {
  for (const name of LIBRARIES) {
    let api: OpenSsl["api"];
    try {
      api = Deno.dlopen(name, SYMBOLS).symbols;
    } catch {
      continue;
    }
    return { api, context: allocated(api.SSL_CTX_new(api.TLS_client_method())) };
  }
  throw new Error(`insecure = true needs OpenSSL's ${LIBRARIES.join(" or ")}`);
}

function allocated(pointer: Deno.PointerValue): Deno.PointerObject {
  if (pointer === null) throw new Error("OpenSSL cannot create a session");
  return pointer;
}

export class UnverifiedTls {
  readonly #api: OpenSsl["api"];
  readonly #chunk = new Uint8Array(4096);
  /** Null after `close`, which can run during any await. Read it only through `#session`. */
  #ssl: Deno.PointerValue;

  /** @param hostname sent as SNI, unless it is an IP address. */
  constructor(private readonly tcp: Deno.TcpConn, hostname: string) {
    const { api, context } = openSsl();
    const ssl = allocated(api.SSL_new(context));
    [this.#api, this.#ssl] = [api, ssl];
    try {
      api.SSL_set0_rbio(ssl, allocated(api.BIO_new(api.BIO_s_mem())));
      api.SSL_set0_wbio(ssl, allocated(api.BIO_new(api.BIO_s_mem())));
    } catch (error) {
      api.SSL_free(ssl);
      throw error;
    }
    if (/^[\d.]+$|:/.test(hostname)) return;
    const name = Buffer.from(`${hostname}\0`);
    api.SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_HOST_NAME, name);
  }

  get #session(): Deno.PointerObject {
    if (this.#ssl === null) throw new Error("the connection is closed");
    return this.#ssl;
  }

  async handshake(): Promise<void> {
    if (await this.#complete((ssl) => this.#api.SSL_connect(ssl)) === null) {
      throw new Deno.errors.UnexpectedEof("the server closed the connection");
    }
  }

  read(buffer: Uint8Array<ArrayBuffer>): Promise<number | null> {
    return this.#complete((ssl) => this.#api.SSL_read(ssl, buffer, buffer.length));
  }

  async write(data: Uint8Array<ArrayBuffer>): Promise<number> {
    const count = await this.#complete((ssl) => this.#api.SSL_write(ssl, data, data.length));
    if (count === null) throw new Error("the server closed the connection");
    return count;
  }

  close(): void {
    this.#api.SSL_free(this.#ssl);
    this.#ssl = null;
    this.tcp.close();
  }

  /** Repeats an OpenSSL call until it has enough input. Returns null at the end of the stream. */
  async #complete(call: (ssl: Deno.PointerObject) => number): Promise<number | null> {
    const api = this.#api;
    while (true) {
      // All sessions share one error queue, so it must be read before the next await.
      api.ERR_clear_error();
      const result = call(this.#session);
      const error = api.SSL_get_error(this.#session, result);
      if (error === SSL_ERROR_ZERO_RETURN) return null;
      if (result <= 0 && error !== SSL_ERROR_WANT_READ) {
        const reason = api.ERR_reason_error_string(api.ERR_get_error());
        throw new Error(reason ? Deno.UnsafePointerView.getCString(reason) : "TLS protocol error");
      }
      await this.#flush();
      if (result > 0) return result;
      const count = await this.tcp.read(this.#chunk);
      if (count === null) return null;
      api.BIO_write(api.SSL_get_rbio(this.#session), this.#chunk, count);
    }
  }

  async #flush(): Promise<void> {
    const [api, chunk] = [this.#api, this.#chunk];
    while (true) {
      const count = api.BIO_read(api.SSL_get_wbio(this.#session), chunk, chunk.length);
      if (count <= 0) return;
      await writeAllBytes(this.tcp, chunk.subarray(0, count));
    }
  }
}
