import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { accessible, go, open, picture, shows, test } from './harness.ts';
import { atEnd, configure, eventually, firewall, lab, on, pidOf, replyWith, stop } from './lab.ts';

const minuteOf = (time: number) => new Date(time).toTimeString().slice(0, 5);

/** Waits for a first sentence that matches, with the time of the fault. */
async function names(page: Page, sentence: RegExp, injected: number) {
  await eventually(async () => {
    const text = await page.locator('h1').innerText();
    assert.match(text, sentence);
    // A silence counts from the last answer, which came before the fault.
    const times = Array.from({ length: (Date.now() - injected) / 1000 + 32 }, (_, i) => minuteOf(injected + (i - 30) * 1000));
    assert.ok(
      times.some((time) => text.includes(`${time})`)),
      `the time is wrong: ${text}`,
    );
  });
}

async function answerArp(node: string) {
  for (const key of ['net.ipv4.conf.all.arp_ignore', 'net.ipv4.conf.eth0.arp_ignore']) {
    const before = (await on(node, `sysctl -n ${key}`)).trim();
    atEnd(() => on(node, `sysctl -w ${key}=${before}`));
    await on(node, `sysctl -w ${key}=0`);
  }
}

// Each fault outranks those before it, so none has to heal in between.
const faults: [inject: () => Promise<unknown>, sentence: RegExp][] = [
  [() => firewall('rs3', 'tcp dport != 80 reject with tcp reset'), /^The agent of rs3 is silent .*: .*(refused|reset)/],
  [() => stop('director2'), /^The director director2 is silent .*: .*refused/],
  [() => replyWith('rs3', 'HTTP/1.0 503 Busy\r\n\r\n'), /^rs3 at 192.0.2.13:80 is down .*: HTTP status 503/],
  [() => stop('rs2'), /^rs2 at 192.0.2.12:80 is down .*: connection refused/],
  [() => answerArp('rs2'), /^rs2 answers ARP for the VIP 192.0.2.100 .*: clients can bypass/],
  [
    () => firewall('rs1', 'tcp dport 8080 reject with icmp host-unreachable'),
    /^192.0.2.100:8080 has no real server left .*: rs1 .*no route/,
  ],
];

test('for six faults the first sentence names server, cause and time', async () => {
  const page = await open('overview', { role: 'read' });
  await shows(page.locator('h1'), 'Both services are up');
  for (const [inject, sentence] of faults) {
    const injected = Date.now();
    await inject();
    await names(page, sentence, injected);
  }
  await picture(page, 'overview-critical');
  assert.match(await page.title(), /no real server left/);
  await page.getByRole('button', { name: 'findings' }).click();
  await shows(page.getByRole('dialog'), 'The agent of rs3 is silent');
  await accessible(page);
});

test('the MASTER dies: its page shows old figures as old, the other page says so, and both recover', async () => {
  const other = await open('overview', { node: 'director2' });
  await shows(other.locator('.verdict'), 'director1 is MASTER');
  await shows(other.locator('.hour b').nth(1), /^[1-9]/); // the MASTER's packets
  await shows(other.locator('tbody tr').first(), /\d \d+ <?[\d.]+$/);
  await picture(other, 'overview-backup');
  const own = await open('overview');
  const [rate, active] = [own.locator('.hour b').first(), own.locator('.hour b').last()];
  await shows(rate, /^\d+$/);

  // Like a machine without power, it does not even refuse connections.
  const died = Date.now();
  atEnd(() => lab('start', 'director1'));
  const powerOn = await firewall('director1', 'drop');
  process.kill(pidOf('director1'), 'SIGKILL');

  await shows(own.locator('.stale h1'), /^No word from director1 since \d\d:\d\d:\d\d/);
  await shows(rate, '–');
  await shows(active, /^\d+$/);
  await picture(own, 'overview-no-word');
  await go(own, 'services');
  await shows(own.getByRole('alert'), 'No word from director1');
  await go(own, 'overview');

  await names(other, /^The director director1 is silent/, died);
  await shows(other.locator('.verdict'), 'director2 is MASTER');
  await picture(other, 'overview-taken-over');
  await go(other, 'failover');
  await shows(other.locator('.log'), /director2 VI_4 MASTER.*director1 VI_4 MASTER/); // the dead director's events stay
  await picture(other, 'failover-taken-over');
  await other.getByRole('button', { name: 'Move the VIPs…' }).click();
  await shows(other.getByRole('dialog'), /No director is in step.*type VI_4/);
  assert.ok(await other.getByRole('dialog').getByRole('button', { name: 'Move' }).isDisabled());
  await go(other, 'overview');

  await powerOn();
  await lab('start', 'director1');
  for (const page of [own, other]) await shows(page.locator('.verdict'), /^Both services are up.*director1 is MASTER/);
  await shows(rate, /^\d+$/);
});

test('a move to a director that lacks a service must be forced', async () => {
  const page = await open('failover');
  await configure('director2', (text) => text.replace(/^virtual_server \S+ 8080[^]*/m, ''));
  await shows(page.locator('.panel'), 'director2 lacks the service tcp/192.0.2.100:8080');
  const refused = await page.request.post('/v1/failover', { data: { instance: 'VI_4' } });
  assert.match(await refused.text(), /director2 lacks the service/);
  await page.getByRole('button', { name: 'Move the VIPs…' }).click();
  await shows(page.getByRole('dialog'), /lacks the service.*type VI_4/);
  await picture(page, 'failover-differ');
});
