import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import type { Page } from 'playwright-core';
import type { Schemas } from '../src/lib/api.ts';
import { accessible, client, desktop, go, open, phone, picture, shows, test } from './harness.ts';
import { atEnd, configure, eventually, folder, lab, on, run } from './lab.ts';
import { tapStream } from './replay.ts';

/** Checks a screen with axe and at a phone's width, and leaves pictures of both. */
async function look(page: Page, name: string) {
  await accessible(page);
  await picture(page, name);
  await page.setViewportSize(phone);
  await picture(page, `${name}-phone`);
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${name} is too wide`);
  await page.setViewportSize(desktop);
}

/** Starts an agent with a cluster folder of its own, until the test ends. */
async function member(node: string, config: string) {
  const home = `${folder}/${node}.member`;
  const variable = `DROVER_CLUSTER_DIR=${home}/cluster`;
  mkdirSync(home);
  atEnd(() => rmSync(home, { recursive: true }));
  writeFileSync(`${home}/drover.conf`, config);
  const start = (...args: string[]) => run(node, 'env', variable, `STATE_DIRECTORY=${home}/state`, 'drover', ...args);
  start('agent', '-f', `${home}/drover.conf`);
  await eventually(() => on(node, 'drover agent status'));
  return { folder: `${home}/cluster`, start, drover: (line: string) => on(node, `env ${variable} drover ${line}`) };
}

test('a cluster shows its machines, locks and found servers, and an operator pauses it', async () => {
  const [director, web] = await Promise.all([
    member('director2', 'cluster { }\n'),
    member('router', 'cluster { }\noffer {\nname web\n}\n'),
  ]);
  await lab('stop', 'director2');
  process.env.DROVER_CLUSTER_DIR = director.folder;
  await lab('start', 'director2').finally(() => delete process.env.DROVER_CLUSTER_DIR);
  const discover = 'discover web {\nservice 192.0.2.100 8080\nnetwork 192.0.2.0/24\nreal_server {\nPING_CHECK {\n}\n}\n}';
  await configure('director2', (text) => text.replace('machines {', `${discover}\nmachines {`));
  const page = await open('cluster', { node: 'director2', role: 'operate' });
  await shows(page.locator('h1'), 'director2 is in no cluster');

  await director.drover('cluster init --address 192.0.2.2');
  const { token } = JSON.parse(await director.drover('cluster token --json')) as { token: string };
  await web.drover(`cluster join 192.0.2.2 ${token} --name web4`);
  const name = '<img src=x> "drover cluster leave"';
  const release = web.start('lock', name, '--', 'sleep', '600');
  await shows(page.locator('.locks'), `${name} holds web4 exclusive`);
  director.start('lock', '--shared', name, '--', 'sleep', '600');
  await shows(page.locator('.locks'), `${name} waits director2 shared`);
  await shows(page.locator('main'), /director2 up leader director .*web4 up none server .*Two machines need a third/);

  await page.getByRole('button', { name: 'Pause…' }).press('Enter');
  await page.getByLabel('Reason').fill('new switch');
  await page.keyboard.press('Enter');
  await shows(page.locator('h1'), 'The cluster is paused');
  await shows(page.locator('.panel button:focus'), 'Resume…');
  assert.match(await on('director2', 'drover changes --json'), /paused the cluster/);
  await look(page, 'cluster-paused');
  assert.equal((await (await client('read', 'director2')).post('/v1/cluster/resume', { data: {} })).status(), 403);
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: 'Resume', exact: true }).click();
  await shows(page.locator('.facts'), 'Automatic failover allowed');
  await release();

  await go(page, 'service?key=tcp/192.0.2.100:8080');
  await shows(page.locator('main'), /found since \d\d:\d\d, by web4/);
  await picture(page, 'service-found');
  await go(page, 'servers?tab=found');
  await shows(page.locator('.found'), /192.0.2.254 web4 \d\d:\d\d accepted/);
  await picture(page, 'servers-found');

  await go(page, 'cluster');
  await shows(page.locator('.locks'), `${name} holds director2 shared`);
});

test('without a quorum, the old state is not shown as healthy', async () => {
  const page = await open('cluster', { locale: 'zh-CN', prepare: tapStream });
  const web4 = { id: 'm-1', name: 'web4', address: '192.0.2.14:7420', roles: ['server'], present: true };
  const cluster: Schemas['Cluster'] = { joined: true, quorum: false, paused: false, members: [web4], problems: [] };
  await page.evaluate((update) => deliver(update), JSON.stringify({ patch: { status: { cluster } }, events: [] }));
  await shows(page.locator('main'), /web4 未知 .*无法获取或查看锁.*法定多数 已失去/);
  assert.ok(await page.getByRole('button', { name: '暂停…' }).isDisabled());
});

// The agents' answers are made up here, because a database needs the LAMP site.
test('a dead primary is replaced only after a preflight that passes', async () => {
  const since = new Date().toISOString();
  const replica = { role: 'replica', writable: false, replicating: false, semi_sync: true };
  const database: Schemas['MariadbStatus'] = {
    primary: 'rs1',
    writes: 'stopped',
    failover: { ready: false, reason: 'the cluster is paused' },
    problems: [],
    servers: [1, 2, 3].map((i) => ({ ...replica, name: `rs${i}`, address: `192.0.2.1${i}`, ...(i === 1 && { role: 'down' }) })),
  };
  const agent = (i: number, allowed: string[]): Schemas['MachinesOrdersView'] => ({
    machine: `rs${i}`,
    member: `192.0.2.1${i}`,
    state: 'answers',
    since,
    primary: false,
    allowed,
  });
  const plan: Schemas['OrderPlan'] = {
    failover: { from: 'rs1', to: 'rs2', transactions_behind: 0, replicas: ['rs3'], left: ['rs1'] },
  };
  const record: Schemas['OrderRecord'] = { id: 'a', user: 'operator', state: 'running', started: since, failover: { to: 'rs2' } };
  const page = await open('data?tab=database', {
    role: 'operate',
    async prepare(page) {
      await page.route('**/v1/database', (route) =>
        route.fulfill({ json: [{ machine: 'rs2', state: 'answers', since, database }] }),
      );
      await page.route('**/v1/orders', (route) => route.fulfill({ json: [agent(2, []), agent(3, ['failover'])] }));
      await page.route('**/v1/orders/failover', (route) => route.fulfill({ json: record }));
    },
  });
  await shows(page.locator('.auto'), 'On, but Drover waits: the cluster is paused');
  await look(page, 'data-no-primary');

  const confirm = page.getByRole('button', { name: 'Fail over', exact: true });
  await page.getByRole('button', { name: 'Fail over…' }).click(); // the real director refuses: rs3 has no database
  await shows(page.locator('dialog'), 'This can’t start.');
  assert.ok(await confirm.isDisabled());
  await page.keyboard.press('Escape');

  await page.route('**/v1/orders/failover/check', (route) => route.fulfill({ json: plan }));
  await page.getByRole('button', { name: 'Fail over…' }).click();
  await shows(page.locator('dialog'), /rs2 becomes the primary.*rs1 will have to rejoin/);
  await picture(page, 'data-failover');
  const [order] = await Promise.all([page.waitForRequest('**/v1/orders/failover'), confirm.click()]);
  assert.deepEqual({ ...order.postDataJSON(), id: '' }, { machine: 'rs3', to: 'rs2', id: '' });
  await shows(page.getByRole('status'), 'Running: Fail over to rs2');

  const ipvs = { kind: 'ip_vs', why: 'the kernel lacks BPF timers', connections: 7, capacity: 0, counters: [] };
  await page.route('**/v1/datapath', (route) => route.fulfill({ json: ipvs }));
  await go(page, 'connections');
  await shows(
    page.locator('main'),
    /table\. The data path is ip_vs, because the kernel lacks BPF timers.*This needs BPF.*Only BPF counts/,
  );
  await picture(page, 'connections-ip_vs');
});
