// Runs http-cache-tests, which is unpacked in the folder of the first argument. It prints the port of the suite's server,
// reads the proxy's URL, and then prints one line of JSON for each test.
import { once } from "node:events";
import http from "node:http";
import { pathToFileURL } from "node:url";

const load = (path) => import(pathToFileURL(`${process.argv[2]}/${path}`));

// The suite's own main listens on all addresses, at a fixed port.
const handlers = {};
for (const name of ["config", "state", "test"]) {
  handlers[name] = (await load(`http-cache-tests/server/handle-${name}.mjs`)).default;
}
const server = http.createServer((request, response) => {
  const [, name, ...rest] = new URL(request.url, "http://localhost").pathname.split("/");
  if (name in handlers) handlers[name](rest, request, response);
  else response.writeHead(404).end();
});
await once(server.listen(0, "127.0.0.1"), "listening");
const print = console.log;
console.log = () => {};
print(server.address().port);

const [base] = await once(process.stdin, "data");
const { runTests, getResults } = await load("http-cache-tests/client/runner.mjs");
const suites = (await load("http-cache-tests/tests/index.mjs")).default;
await runTests(suites, (await load("node-fetch/lib/index.mjs")).default, false, String(base).trim());

const results = getResults();
const tests = new Map(suites.flatMap((suite) => suite.tests.map((test) => [test.id, { ...test, suite: suite.id }])));
const passed = (id) => results[id] === true && (tests.get(id).depends_on ?? []).every(passed);
for (const { id, suite, kind = "required" } of tests.values()) {
  if (id in results) print(JSON.stringify({ id, suite, kind, passed: passed(id), result: String(results[id]) }));
}
process.stdout.write("", () => process.exit(0));
