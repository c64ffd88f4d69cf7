import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { go, open, phone, picture, shows, test } from './harness.ts';
import { configure, stop } from './lab.ts';
import { growSite } from './site.ts';

/** All that an update must leave alone. */
const placeOf = (page: Page, fixtures: string) =>
  page.evaluate(
    (fixtures) => ({
      scrollY,
      selection: getSelection()?.toString(),
      focus: document.activeElement?.ariaLabel,
      fields: [...document.querySelectorAll('input')].map((input) => [input.value, input.selectionStart]),
      boxes: [...document.querySelectorAll(fixtures)].map((element) => [
        element.textContent,
        element.getBoundingClientRect().x,
        element.getBoundingClientRect().y,
      ]),
    }),
    fixtures,
  );

test('1,000 services stay readable, and an update moves nothing', async () => {
  await growSite();
  const page = await open('overview');
  await shows(page.locator('.verdict'), /All 1,000 services are up.*director1, director2 and director3 are MASTER/);
  assert.equal(await page.locator('.topo a').count(), 8);
  assert.equal(await page.locator('.topo .director').count(), 3);
  await picture(page, 'overview-large');

  await go(page, 'services');
  await page.getByRole('searchbox').fill('tcp');
  await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
  await page.getByRole('button', { name: 'Servers of 192.0.2.159:8000' }).click();
  await shows(page.locator('tbody'), '→');
  assert.ok((await page.locator('tbody tr').count()) < 60, 'rows out of sight are drawn');
  await page.getByRole('link', { name: '192.0.2.159:8000' }).evaluate((link) => getSelection()?.selectAllChildren(link));
  await page.mouse.move(0, 0);
  await page.evaluate(() => new Promise(requestAnimationFrame));

  // The last service gets a server that is down, which would sort it to the top.
  const before = await placeOf(page, 'th, td a');
  await configure('director1', (text) =>
    text.replace(
      'virtual_server 192.0.2.159 8015 {',
      '$&\ndelay_loop 1\nreal_server 192.0.2.11 8015 {\nalpha\nTCP_CHECK {\n}\n}',
    ),
  );
  await shows(page.getByRole('search'), /At risk [1-9]/);
  assert.deepEqual(await placeOf(page, 'th, td a'), before);
  await picture(page, 'services-large');

  await page.getByRole('searchbox').fill('192.0.2.159');
  await shows(page.locator('tfoot'), /^Total 16 /);
  await shows(page.locator('td a').first(), '192.0.2.159:8015');

  await go(page, 'servers');
  await picture(page, 'servers-large');
  await page.setViewportSize(phone);
  await go(page, 'overview');
  await picture(page, 'overview-large-phone');
});

test('a fault moves neither the page nor the row under the pointer', async () => {
  const small = await open('overview', { viewport: phone });
  const top = await placeOf(small, '.stack:first-child section:first-child h2');
  const page = await open('servers', { viewport: { width: 760, height: 900 } }); // the verdict will wrap
  await page.getByRole('searchbox').fill('rs');
  await page.getByRole('link', { name: '192.0.2.11', exact: true }).hover();
  const fixtures = 'nav a, table[aria-rowcount] :is(th, a)';
  const before = await placeOf(page, fixtures);
  await stop('rs3');
  await shows(page.locator('h1'), /^rs3 .*is down/);
  assert.deepEqual(await placeOf(page, fixtures), before);
  await shows(small.locator('h1'), /^rs3 .*is down/);
  assert.deepEqual(await placeOf(small, '.stack:first-child section:first-child h2'), top);
  await picture(small, 'overview-phone-after-fault');

  await page.mouse.move(0, 0);
  await shows(page.locator('td a').first(), '192.0.2.13');
});
