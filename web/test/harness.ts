import assert from 'node:assert/strict';
import { it } from 'node:test';
import { request, type APIRequestContext, type BrowserContextOptions, type Locator, type Page } from 'playwright-core';
import type { Role } from '../src/lib/session.svelte.ts';
import { launch, picture } from './browser.ts';
import { atEnd, eventually, lab, waitTimeout, reset, type Director } from './lab.ts';

export { accessible, picture } from './browser.ts';

export const password = 'a crook and a herd';
export const users: Record<Role, string> = { read: 'viewer', operate: 'operator', administer: 'admin' };
export const desktop = { width: 1440, height: 900 };
export const phone = { width: 390, height: 844 };

const consoles = JSON.parse(await lab('console', '--json')) as {
  node: string;
  url: string;
  token?: string;
  fingerprint: string;
}[];
export const consoleOf = (node: Director) =>
  consoles.find((console) => console.node === node) ?? assert.fail(`${node} has no console`);

await reset();
export const browser = await launch();

const pageErrors: string[] = [];

/** A test that starts with a healthy lab. It fails if a page throws, or breaks its content security policy. */
export function test(name: string, body: () => Promise<void>) {
  it(name, { timeout: 10 * waitTimeout }, async (t) => {
    t.after(reset);
    pageErrors.length = 0;
    try {
      await body();
    } catch (error) {
      const page = browser.contexts().at(-1)?.pages()[0];
      if (page) await picture(page, `failed-${name.replace(/\W+/g, '-')}`);
      pageErrors.forEach((message) => t.diagnostic(message));
      throw error;
    }
    assert.deepEqual(pageErrors, []);
  });
}

const sessions = new Map<string, APIRequestContext>();

/** A client that is logged in. All tests share its session, so don't end it. The first call makes the user. */
export async function client(role: Role = 'administer', node: Director = 'director1'): Promise<APIRequestContext> {
  const known = sessions.get(`${role} ${node}`);
  if (known) return known;
  const { url, token } = consoleOf(node);
  const user = users[role];
  if (role !== 'administer')
    await (await client('administer', node)).post('/console/users', { data: { name: user, role, password } });
  const session = await request.newContext({ baseURL: url, ignoreHTTPSErrors: true, timeout: waitTimeout });
  const state = (await (await session.get('/console/state')).json()) as { needs_setup: boolean };
  const response = await (state.needs_setup
    ? session.post('/console/setup', { data: { token, user, password } })
    : session.post('/console/login', { data: { user, password } }));
  assert.ok(response.ok(), await response.text());
  sessions.set(`${role} ${node}`, session);
  return session;
}

interface Visit extends BrowserContextOptions {
  /** The default is an administrator; null is nobody. */
  role?: Role | null;
  node?: Director;
  /** Runs before the page loads. */
  prepare?: (page: Page) => Promise<unknown>;
}

/** Opens a screen such as "services?q=80" in a window of its own, until the test ends. */
export async function open(
  screen: string,
  { role = 'administer', node = 'director1', prepare, ...options }: Visit = {},
): Promise<Page> {
  const storageState = role ? await (await client(role, node)).storageState() : undefined;
  const context = await browser.newContext({
    baseURL: consoleOf(node).url,
    ignoreHTTPSErrors: true,
    locale: 'en-GB',
    viewport: desktop,
    storageState,
    ...options,
  });
  atEnd(() => context.close());
  context.setDefaultTimeout(waitTimeout);
  const page = await context.newPage();
  page.on('pageerror', (error) => pageErrors.push(error.stack ?? error.message));
  page.on('console', (message) => message.text().includes('Content Security Policy') && pageErrors.push(message.text()));
  await prepare?.(page);
  await go(page, screen);
  return page;
}

/** Goes to a screen and waits until it has loaded. */
export async function go(page: Page, screen: string) {
  await page.goto(`/#/${screen}`);
  await page.evaluate(() => new Promise(requestAnimationFrame));
  await page.waitForSelector('body:has(h1):not(:has([aria-busy=true]))', { state: 'attached' }).then((body) => body.dispose());
}

/** Waits until an element's text matches. */
export const shows = (element: Locator, text: RegExp | string) =>
  eventually(async () => {
    const got = (await element.innerText()).replace(/\s+/g, ' ').trim();
    assert.ok(typeof text === 'string' ? got.includes(text) : text.test(got), `expected ${text} in: ${got}`);
  });
