import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import type { Page } from 'playwright-core';
import { accessible, client, consoleOf, open, password, picture, shows, test } from './harness.ts';

const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const row = (page: Page, list: string, hasText: string) =>
  page.getByRole('region', { name: list }).getByRole('row').filter({ hasText });

/** Fills fields by their labels, and presses Enter. */
async function submit(page: Page, fields: Record<string, string>) {
  for (const [label, text] of Object.entries(fields)) await page.getByLabel(label, { exact: true }).fill(text);
  await page.keyboard.press('Enter');
}

async function look(page: Page, name: string) {
  await picture(page, name);
  await accessible(page);
}

/** What an authenticator app shows, some steps from now (RFC 6238). */
function codeOf(key: string, steps = 0): string {
  const bits = [...key.replace(/\s/g, '')].reduce((n, c) => n * 32n + BigInt('ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'.indexOf(c)), 0n);
  const bytes = (n: bigint | number, length: number) => Buffer.from(n.toString(16).padStart(2 * length, '0'), 'hex');
  const mac = createHmac('sha1', bytes(bits, 20))
    .update(bytes(Math.floor(Date.now() / 30_000) + steps, 8))
    .digest();
  return String((mac.readUInt32BE(mac.readUInt8(19) & 15) & 0x7fffffff) % 1e6).padStart(6, '0');
}

// This is the first test of all: it needs a console without users.
test('set-up needs the token', async () => {
  const page = await open('access', { role: null, colorScheme: 'dark' });
  await submit(page, { 'Set-up token': 'guess', Password: password });
  await shows(page.getByRole('alert'), 'The token is wrong');
  await look(page, 'setup-dark');
  await click(page, '中文');
  await shows(page.getByRole('alert'), '令牌不正确');
  await picture(page, 'setup-zh');
  await submit(page, { 初始化令牌: consoleOf('director1').token ?? '' });
  await shows(row(page, '用户', 'admin'), '管理员');
  await picture(page, 'access-first-zh');
});

test('a user turns two-factor login on, and needs a code', async () => {
  await (await client()).post('/console/users', { data: { name: 'ops-night', role: 'operate', password } });
  const page = await open('access', { role: null });
  await submit(page, { User: 'ops-night', Password: 'guess' });
  await shows(page.getByRole('alert'), 'The user name or the password is wrong.');
  await submit(page, { Password: password });
  await click(page, 'Set up…');
  assert.equal(await page.getByRole('button', { name: /Add a user|Create a token/ }).count(), 0);
  const key = await page.locator('.key').innerText();
  await look(page, 'access-totp');
  await submit(page, { 'Your password': password, 'Type the six digits that it shows': codeOf(key) });
  const [recovery = ''] = (await page.locator('dialog pre').innerText()).split('\n');
  await look(page, 'access-recovery');
  await click(page, 'Done');

  for (const code of [() => codeOf(key, 1), () => recovery]) {
    await Promise.all([page.waitForEvent('load'), click(page, 'Log out')]);
    await submit(page, { User: 'ops-night', Password: password });
    await page.waitForSelector('[name=code]:focus');
    if (code() === recovery) await look(page, 'login');
    await submit(page, { 'Code from your authenticator app': code() });
  }
  await shows(page.locator('main'), '9 recovery codes left');
  await click(page, 'Turn off…');
  await submit(page, { 'Your password': password });
  await click(page, 'Password…');
  await submit(page, { 'Your password': password, 'New password': 'another long password' });
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await shows(page.locator('main'), 'You log in with a password alone');
});

test('an administrator manages users, tokens and sessions', async () => {
  const planted = '<img src=x onerror=alert(1)>';
  const guest = await open('access', { role: null, userAgent: planted });
  const page = await open('access');
  await click(page, 'Add a user…');
  await submit(page, { User: 'admin', Password: password });
  await shows(page.getByRole('alert'), 'This name is taken.');
  await submit(page, { User: 'guest' });
  await shows(row(page, 'Users', 'guest'), 'viewer');
  await submit(guest, { User: 'guest', Password: password });
  await shows(guest.locator('h1'), 'Access');

  await click(page, 'Create a token…');
  await submit(page, { Name: 'prometheus', 'Only these paths (optional)': '/metrics' });
  const headers = { Authorization: `Bearer ${await page.locator('dialog pre').innerText()}` };
  const status = async (path: string) => (await page.request.get(path, { headers })).status();
  await click(page, 'Done');
  assert.deepEqual([await status('/metrics'), await status('/v1/status')], [200, 403]);
  await shows(row(page, 'Sessions', 'guest'), planted);
  await look(page, 'access-lists');
  await click(page, 'Revoke…');
  await submit(page, { 'To confirm, type prometheus': 'prometheus' });
  await shows(page.locator('main'), 'No tokens yet');
  assert.equal(await status('/metrics'), 401);

  await row(page, 'Sessions', 'guest').getByRole('button').click();
  await shows(guest.locator('h1'), 'Drover on director1');

  await row(page, 'Users', 'guest').getByRole('button').click();
  await page.getByLabel('Role', { exact: true }).selectOption('operate');
  await look(page, 'access-change');
  await click(page, 'Save');
  await shows(row(page, 'Users', 'guest'), 'operator');
  await row(page, 'Users', 'guest').getByRole('button').click();
  await click(page, 'Remove guest…');
  await submit(page, { 'To confirm, type guest': 'guest' });
  await row(page, 'Users', 'guest').waitFor({ state: 'detached' });
});
