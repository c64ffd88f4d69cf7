// Logins by LDAP and Kerberos. test/console starts this beside slapd and a KDC, with ann's ticket in KRB5CCNAME.
import assert from 'node:assert/strict';
import { mkdtempSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { after, it } from 'node:test';
import { chromium } from 'playwright-core';
import { accessible, launchOptions, picture } from './browser.ts';

const password = 'a crook and a herd';
const byName = `https://console.example.test:${process.env.PORT}`;
const byAddress = `https://127.0.0.1:${process.env.PORT}`;
const cache = process.env.KRB5CCNAME?.replace('FILE:', '') ?? assert.fail('run this with "make test-console"');

// On Linux, a new profile loads GSSAPI only after its first challenge. And the mapped host has no canonical name.
const profile = mkdtempSync(`${dirname(cache)}/profile`);
const state = { net: { received_http_auth_negotiate_headers: true }, auth: { disable_negotiate_cname_lookup: true } };
writeFileSync(`${profile}/Local State`, JSON.stringify(state));

// Chromium sends no tickets from an incognito window, which is what newContext opens.
const context = await chromium.launchPersistentContext(profile, {
  ...launchOptions('MAP console.example.test 127.0.0.1, ', ['--auth-server-allowlist=console.example.test']),
  ignoreHTTPSErrors: true,
  locale: 'en-GB',
  viewport: { width: 1280, height: 800 },
});
after(() => context.close());
context.setDefaultTimeout(Number(process.env.DROVER_TEST_TIMEOUT ?? 60_000));
const page = context.pages()[0] ?? assert.fail('no page');
const errors: Error[] = [];
page.on('pageerror', (error) => errors.push(error));

const button = (name: string) => page.getByRole('button', { name, exact: true });
const sees = (text: string) => page.getByText(text).first().waitFor();
const isMe = (name: string) =>
  page
    .getByRole('region', { name: 'Users' })
    .getByRole('row', { name: `${name} you` })
    .waitFor();

async function logIn(user: string, secret: string) {
  await page.getByLabel('User', { exact: true }).fill(user);
  await page.getByLabel('Password', { exact: true }).fill(secret);
  await page.keyboard.press('Enter');
}

const { token } = JSON.parse(process.env.SETUP ?? '') as { token: string };
assert.ok((await context.request.post(`${byAddress}/console/setup`, { data: { token, user: 'admin', password } })).ok());
await context.clearCookies();

it('by address, the form takes a password of the directory', async () => {
  await page.goto(`${byAddress}/#/access`);
  await logIn('vic', 'a guess');
  await sees('The user name or the password is wrong');
  assert.equal(await button('Log in with Kerberos').count(), 0);
  await logIn('Vic', password);
  await isMe('ldap:vic');
  assert.equal(await button('Password…').count(), 0);
});

it('by name, a ticket logs in, and the administrator sees the server that is down', async () => {
  await page.goto(`${byName}/#/access`);
  await isMe('ldap:ann');
  await sees('connection refused');
  await picture(page, 'access-directory');
  await accessible(page);
});

it('after a logout the ticket waits for a click', async () => {
  await button('Log out').click();
  await button('Log in with Kerberos').waitFor();
  await picture(page, 'login-kerberos');
  await button('Log in with Kerberos').click();
  await isMe('ldap:ann');
});

it('without a ticket, the form stays', async () => {
  await button('Log out').click();
  renameSync(cache, `${cache}.gone`);
  await button('Log in with Kerberos').click();
  await sees('The browser sent no Kerberos ticket');
  await picture(page, 'login-no-ticket');
  await accessible(page);
  await logIn('admin', password);
  await isMe('admin');
  assert.deepEqual(errors, []);
});
