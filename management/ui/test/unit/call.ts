import assert from "node:assert/strict";
import { test } from "node:test";
import { api, command, curl, hidePasswords, UnusableName } from "../../src/base/call";
import { format, parse } from "../../src/base/route";

test("names in paths may hold any character", () => {
  assert.equal(api("queues", "/", "a b/c#?%ü"), "/api/queues/%2F/a%20b%2Fc%23%3F%25%C3%BC");
});

test("names that browsers would resolve are refused, because the request would reach another object", () => {
  assert.throws(() => api("queues", "/", ".."), UnusableName);
  assert.throws(() => api("vhosts", "."), UnusableName);
});

test("commands are quoted for a shell", () => {
  assert.equal(
    command("warrenctl", "purge_queue", "a'b; rm -rf $HOME"),
    `warrenctl purge_queue 'a'\\''b; rm -rf $HOME'`,
  );
  assert.equal(command("x", ""), "x ''");
});

test("passwords do not appear in commands", () => {
  const text = curl(
    { method: "PUT", path: "/api/users/ann", body: { password: "secret", tags: "" } },
    "admin",
    "http://h",
  );
  assert.ok(!text.includes("secret"));
  assert.ok(text.includes("PASSWORD"));
  assert.equal(
    hidePasswords("amqp://user:secret@far/%2F amqp://h:5672"),
    "amqp://user:PASSWORD@far/%2F amqp://h:5672",
  );
  assert.equal(
    hidePasswords("amqps://user:se@cr'et@far?keyfile=k&password=secret&heartbeat=5"),
    "amqps://user:PASSWORD@far?keyfile=k&password=PASSWORD&heartbeat=5",
  );
});

test("parsing a URL returns the parts and parameters that were formatted", () => {
  const parts = ["queues", "/", "a/b?c=d&e#f %41"];
  const { parts: found, query } = parse(format(parts, { filter: "x&y=1?", page: 2, sort: undefined }));
  assert.deepEqual(found, parts);
  assert.deepEqual(Object.fromEntries(query), { filter: "x&y=1?", page: "2" });
});

test("malformed escapes in a URL remain unchanged", () => {
  assert.deepEqual(parse("#/queues/%zz").parts, ["queues", "%zz"]);
  assert.deepEqual(parse("").parts, []);
});
