import { assert, assertEquals } from "@std/assert";
import { runInNewContext } from "node:vm";
import fc from "fast-check";
import {
  findSecretsInParams,
  isSecretParameterName,
  redactSecretsInText,
} from "../../../src/model/mod.ts";

const redacted = (text: string, params: Readonly<Record<string, string>>, named: string[] = []) =>
  redactSecretsInText(text, findSecretsInParams(params, named));

Deno.test("isSecretParameterName matches passwords, keys and tokens, but not file paths or public keys", () => {
  const secret = ["passwd", "OCF_password", "admin_pass", "community", "api_key", "key", "secret"];
  const open = ["passwd_script", "password_file", "ip", "keytab_path", "monkey", "public_key"];
  for (const name of [...secret, "authkey", "snmp-psk", "access_token"]) {
    assert(isSecretParameterName(name), name);
  }
  for (const name of open) assert(!isSecretParameterName(name), name);
});

Deno.test("redact replaces the longer secret in full if it contains a shorter one", () => {
  const params = {
    ip: "10.0.0.9",
    community: "s3cr",
    password: "s3cret",
    passwd_script: "/bin/pw",
  };
  assertEquals(
    redacted("snmpwalk s3cr 10.0.0.9 as s3cret by /bin/pw failed", params),
    "snmpwalk **** 10.0.0.9 as **** by /bin/pw failed",
  );
});

Deno.test("a parameter that the agent's meta-data marks as private is redacted regardless of its name", () => {
  assertEquals(redacted("pin 4711", { pin: "4711" }), "pin 4711");
  assertEquals(redacted("pin 4711", { pin: "4711" }, ["pin"]), "pin ****");
});

Deno.test("secrets embedded in mount options, URLs and command lines are redacted", () => {
  const options = "username=web,password=s3cret,vers=3.0";
  assertEquals(redacted("mount -o s3cret,vers=3.0", { options }), "mount -o ****,vers=3.0");
  const url = "https://hb:hush@10.0.0.1/x";
  assertEquals(redacted(`GET ${url}`, { url }), "GET https://hb:****@10.0.0.1/x");
  const command = "/bin/off --password tops3cret --token='a b' n1";
  assertEquals(redacted("login tops3cret, a b", { command }), "login ****, ****");
});

Deno.test("findSecretsInParams terminates on a word of 20,000 characters", () => {
  const word = `${"x".repeat(20_000)}-y:`;
  const find = () => findSecretsInParams({ a: `$ü${word} --password s3cret` });
  // Cubic backtracking would block the test run, so the call must be interruptible.
  assertEquals(runInNewContext("find()", { find }, { timeout: 60_000 }), ["s3cret"]);
});

Deno.test("a secret is redacted if it is URL-encoded, JSON-escaped or printed line by line", () => {
  const params = { password: 'p"w d', private_key: "-----BEGIN-----\nabcdef\n" };
  assertEquals(
    redacted('{"p":"p\\"w d"} ?p=p%22w%20d abcdef', params),
    '{"p":"****"} ?p=**** ****',
  );
});

Deno.test("key file paths and very short secrets are not redacted", () => {
  assertEquals(redacted("no /etc/k, ab", { ssh_key: "/etc/k", password: "ab" }), "no /etc/k, ab");
});

Deno.test("a secret is redacted from any text, even if truncation leaves only part of the secret", async () => {
  const word = fc.string({ minLength: 6, maxLength: 12, unit: fc.constantFrom(..."abcXYZ019-_") });
  await fc.assert(
    fc.property(word, fc.string(), fc.string(), fc.nat(5), (secret, before, after, cut) => {
      const secrets = findSecretsInParams({ password: secret });
      assert(!redactSecretsInText(before + secret + after, secrets).includes(secret));
      const end = `${secret.slice(cut)} ${secret.slice(0, secret.length - cut)}`;
      const left = redactSecretsInText(end, secrets, true);
      if (secret.length - cut >= 3) assertEquals(left, "**** ****");
    }),
  );
  assertEquals(redactSecretsInText("\uFFFDcret is wrong", ["s3cret"], true), "**** is wrong");
  assertEquals(redactSecretsInText("log in with s3c", ["s3cret"], true), "log in with ****");
});

Deno.test("a secret with a single quote is redacted from a shell trace", () => {
  const secrets = findSecretsInParams({ password: "it's-secret" });
  assertEquals(redactSecretsInText("+ login 'it'\\''s-secret'", secrets), "+ login '****'");
});

Deno.test("a URL's password may contain @, and a connection string may name it Pwd", () => {
  for (
    const [value, shown] of [
      ["postgres://u:abc@def@host/db?by=a@b", "postgres://u:****@host/db?by=a@b"],
      ["postgres://me@corp:abcdef@host/db", "postgres://me@corp:****@host/db"],
      ["redis://:abcdef@one,redis://:ghijkl@two", "redis://:****@one,redis://:****@two"],
      ["Server=db;Uid=shop;Pwd=abcdef;", "Server=db;Uid=shop;Pwd=****;"],
      ["PWD=/srv/shop", "PWD=/srv/shop"],
    ] as const
  ) assertEquals(redacted(value, { options: value }), shown);
});

Deno.test("a well-known client's short password option holds a secret", () => {
  const found = (command: string) => findSecretsInParams({ command });
  for (
    const command of [
      "/usr/bin/mysqladmin -u monitor -ps3cret ping",
      "sh -c mariadb-admin -p's3cret' ping | grep -q alive",
      "redis-cli -p 6379 -a s3cret ping",
      "ipmitool -p 623 -U admin -P s3cret chassis status",
      "sshpass -p s3cret ssh -p 2222 pdu",
      "curl -fsSu monitor:s3cret http://localhost/",
      "curl -umonitor:s3cret http://localhost/",
      "mysqladmin ping -ps3cret; true",
      "ldapsearch -x -w s3cret -b dc=example",
      "curl -fsS -u 'monitor:s3cret' http://localhost/",
    ]
  ) assertEquals(found(command), ["s3cret"], command);
  for (const secret of ["$3cret99", "ab;cd&e|f"]) {
    assert(found(`mysqladmin -p${secret} ping`).includes(secret), secret);
  }
  for (
    const command of [
      "sshpass -f /etc/secret ssh -p 2222 pdu",
      "mysql -p shop",
      'mysql -P3306 -p"$PASSWORD" shop',
      "systemctl is-active mariadb && ps -p1234",
      "redis-cli -p 6379 ping; ls -a /var/lib",
      "curl -u monitor http://localhost:8080/",
    ]
  ) assertEquals(found(command), [], command);
});
