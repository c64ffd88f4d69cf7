import assert from 'node:assert/strict';
import type { Locator, Page } from 'playwright-core';
import { accessible, go, open, picture, shows, test } from './harness.ts';
import { atEnd, on } from './lab.ts';

const press = (where: Page | Locator, name: string) => where.getByRole('button', { name, exact: true }).click();
const rowOf = (page: Page, server: string) => page.locator('.servers tr', { hasText: server });
const enableAtEnd = () => [11, 12].forEach((n) => atEnd(() => on('director1', `drover server enable 192.0.2.${n}`)));

test('a viewer has no button, and the director refuses the request', async () => {
  const page = await open('overview', { role: 'read' });
  for (const screen of ['service?key=tcp/192.0.2.100:80', 'servers', 'failover', 'config']) {
    await go(page, screen);
    assert.equal(await page.locator('main :is(button.btn, textarea)').count(), 0, screen);
  }
  assert.equal((await page.request.put('/v1/override', { data: { real_server: '192.0.2.11', disabled: true } })).status(), 403);
});

test('an operator drains a server under load, sees it empty, and is warned of the last one', async () => {
  enableAtEnd();
  const page = await open('service?key=tcp/192.0.2.100:8080', { role: 'operate' });
  const [rs1, rs2, dialog] = [rowOf(page, '192.0.2.11'), rowOf(page, '192.0.2.12'), page.getByRole('dialog')];
  await shows(rs1.locator('[data-unit]'), /^[1-9]/);
  await press(rs1, 'Drain…');
  await dialog.getByLabel('Reason').fill(`Bob's $kernel`);
  await shows(dialog, `--reason 'Bob'\\''s $kernel'`);
  await press(dialog, 'Drain');
  await shows(rs1, `disabled Bob's $kernel by operator`);
  await shows(rs1.locator('[data-unit]'), /^0$/);

  await press(rs2, 'Drain…');
  await shows(dialog, '192.0.2.100:8080 would have no server left');
  assert.ok(await dialog.getByRole('button', { name: 'Drain' }).isDisabled());
  await accessible(page);
  await picture(page, 'service-guard');
  await press(dialog, 'Enable 192.0.2.11 first');
  await press(dialog, 'Enable');
  await rs1.locator('.h.up').waitFor();

  await press(rs2, 'Weight…');
  await dialog.getByRole('textbox', { name: 'Weight' }).fill('70000');
  await press(dialog, 'Set the weight');
  await shows(dialog.getByRole('alert'), '65535');
  await dialog.getByRole('textbox', { name: 'Weight' }).fill('5');
  await dialog.getByLabel('For how long').selectOption('2h');
  await press(dialog, 'Set the weight');
  await shows(rs2, /weight 5 by operator, until/);
});

test('maintenance takes a host out of all its services', async () => {
  enableAtEnd();
  const page = await open('servers?host=192.0.2.12', { role: 'operate' });
  await press(page, 'Start maintenance…');
  await press(page, 'Disable');
  await page.locator('.panel .h.idle').nth(1).waitFor();
  await press(page, 'End maintenance…');
  await press(page, 'Enable');
  await page.locator('.panel .h.up').nth(1).waitFor();
});

test('the VIPs move and come back', async () => {
  atEnd(() => on('director1', 'drover failover VI_4 --back --force').catch(() => 'the test has taken them back'));
  const page = await open('failover', { role: 'operate' });
  for (const [button, master] of [
    ['Move the VIPs', 'director2'],
    ['Take them back', 'director1'],
  ] as const) {
    await press(page, `${button}…`);
    await press(page, button);
    await shows(page.locator('h1'), `${master} holds the VIPs`);
  }
});

test('Connections says where a packet would go, and filters the table', async () => {
  const page = await open('connections', { role: 'read' });
  await press(page, 'Ask');
  await shows(page.locator('.said'), /^To 192.0.2.1[123]:80/);
  await picture(page, 'connections-explained');
  await page.getByLabel('Client').fill('nonsense');
  await press(page, 'Look up');
  await shows(page.getByRole('alert'), 'nonsense');
  await page.getByLabel('Client').fill('192.0.2.77');
  await press(page, 'Look up');
  await shows(page.locator('main'), 'No connection matches');
});
