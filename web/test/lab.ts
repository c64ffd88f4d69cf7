// The lab of `drover lab up --console`: director1 is MASTER, 192.0.2.100:80 has rs1 to rs3, and :8080 has rs1 and rs2.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { Schemas } from '../src/lib/api.ts';

export const directors = ['director1', 'director2'] as const;
export type Director = (typeof directors)[number];

/** How long anything may take on a slow and busy machine, in milliseconds. */
export const waitTimeout = Number(process.env.DROVER_TEST_TIMEOUT ?? 60_000);

const program = process.env.DROVER ?? assert.fail('run these tests with "make test-console"');
const name = process.env.LAB ?? assert.fail('LAB is not set');

/** Runs `drover lab COMMAND`. */
export async function lab(command: string, ...args: string[]): Promise<string> {
  return (await promisify(execFile)(program, ['lab', command, '--name', name, ...args], { maxBuffer: 1 << 28 })).stdout;
}

/** Runs a command on a node. The line is split at spaces; further arguments stay whole. */
export const on = (node: string, line: string, ...args: string[]) => lab('exec', node, '--', ...line.split(' '), ...args);

/** Repeats a check until it stops throwing. */
export async function eventually<T>(check: () => T | Promise<T>): Promise<T> {
  for (const deadline = Date.now() + waitTimeout; ; await setTimeout(100)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > deadline) throw error;
    }
  }
}

export async function status(node: Director): Promise<Schemas['Snapshot']> {
  // The command fails when the cluster has a problem, and still prints.
  return JSON.parse(await on(node, 'drover status --json').catch((error: { stdout: string }) => error.stdout));
}

const cleanups: (() => unknown)[] = [];

/** Undoes something when the test ends, also if it fails. The last comes first. */
export const atEnd = (cleanup: () => unknown) => void cleanups.push(cleanup);

export const folder = dirname((await status('director1')).config);
export const configFile = (node: Director) => `${folder}/${node}.conf`;
const configOf = (node: Director) => readFileSync(configFile(node), 'utf8');

/** Edits a director's configuration until the test ends. */
export async function configure(node: Director, edit: (text: string) => string) {
  writeFileSync(configFile(node), edit(configOf(node)));
  await on(node, 'drover reload');
}

/** The process of a server or director, or of the agent or console beside it. */
export function pidOf(node: string, job?: 'agent' | 'console'): number {
  type Process = { node: string; pid: number; job?: string };
  const state = JSON.parse(readFileSync(`${folder}/state.json`, 'utf8')) as { processes: Process[]; helpers: Process[] };
  const pid = [...state.processes, ...state.helpers].find((process) => process.node === node && process.job === job)?.pid;
  assert.ok(pid && pid > 1, `${node} has no such process`);
  return pid;
}

/** Stops a server or director until the test ends. */
export async function stop(node: string) {
  atEnd(() => lab('start', node));
  await lab('stop', node);
}

/** Runs a program on a node, until the test ends or the returned function is called. */
export function run(node: string, ...args: string[]) {
  // The shell ends the program when its input closes, so also if this process is killed.
  const script = '"$@" & read -r _; kill $!; wait';
  const shell = spawn(program, ['lab', 'exec', '--name', name, node, '--', 'sh', '-c', script, 'sh', ...args], {
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  const ended = once(shell, 'exit');
  const end = () => (shell.stdin.end(), ended);
  atEnd(end);
  return end;
}

/** Replaces a server until the test ends with one that gives this reply on port 80. */
export async function replyWith(node: string, reply: string) {
  await stop(node);
  const script = `net.createServer((c) => c.on('error', () => {}).once('data', () => c.end(process.argv[1]))).listen(80)`;
  run(node, process.execPath, '-e', script, '--', reply);
}

/** Has a node's firewall treat incoming packets by a rule, until the test ends or the returned function is called. */
export async function firewall(node: string, rule: string) {
  const lift = () => on(node, 'nft', 'add table inet fault; delete table inet fault');
  atEnd(lift);
  await on(node, 'nft', `table inet fault { chain in { type filter hook input priority 0; iifname eth0 ${rule}; }; }`);
  return lift;
}

// A busy browser must not cause a takeover. Quick checks save each test seconds.
const retime = (text: string) =>
  text.replace(/advert_int \S+/, 'advert_int 0.5').replace(/(delay_loop|delay_before_retry) 1/g, '$1 0.2');
for (const node of directors) await configure(node, retime);
const original = { director1: configOf('director1'), director2: configOf('director2') };

async function assertWell(node: Director) {
  const { verdict, vrrp, machines = [], directors = [] } = await status(node);
  assert.deepEqual(verdict?.problems, [], `${node} still has problems: ${JSON.stringify(verdict?.problems)}`);
  assert.equal(vrrp?.[0]?.state, node === 'director1' ? 'MASTER' : 'BACKUP');
  for (const { name, state } of [...machines, ...directors]) assert.equal(state, 'answers', `${node} does not hear ${name}`);
}

/** Undoes what a test did, and waits until director1 is MASTER of a healthy cluster. */
export async function reset() {
  const failures: unknown[] = [];
  for (const cleanup of cleanups.splice(0).reverse())
    await Promise.resolve()
      .then(cleanup)
      .catch((error) => failures.push(error));
  for (const node of directors) {
    if (configOf(node) !== original[node]) await configure(node, () => original[node]);
  }
  await Promise.all(directors.map((node) => eventually(() => assertWell(node))));
  assert.deepEqual(failures, []);
}
