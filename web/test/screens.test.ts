import assert from 'node:assert/strict';
import { accessible, go, open, phone, picture, shows, test } from './harness.ts';
import { atEnd, on, stop } from './lab.ts';

const screens = {
  overview: 'overview',
  services: 'services',
  service: 'service?key=tcp/192.0.2.100:80',
  servers: 'servers',
  data: 'data',
  failover: 'failover',
  cluster: 'cluster',
  connections: 'connections',
  config: 'config',
  events: 'events',
  audit: 'events?tab=audit',
  access: 'access',
};

test('every screen passes axe in both themes and languages, and fits a phone', async () => {
  atEnd(() => on('director1', 'drover server enable 192.0.2.13'));
  await on('director1', 'drover server disable 192.0.2.13 --reason', 'new kernel');
  await stop('rs2');

  const looks = {
    light: {},
    'dark-zh': { colorScheme: 'dark', locale: 'zh-CN' },
    phone: { viewport: phone, hasTouch: true },
  } as const;
  for (const [look, options] of Object.entries(looks)) {
    const page = await open('overview', options);
    await shows(page.locator('h1'), 'locale' in options ? /^\d\d:\d\d 起，rs2 .*故障：.*连接被拒绝/ : /rs2 .*is down/);
    for (const [name, screen] of Object.entries(screens)) {
      await go(page, screen);
      if (look !== 'phone') await accessible(page, look === 'light' ? undefined : ['color-contrast']); // the markup is the same
      await picture(page, `${name}-${look}`);
      assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${name} is too wide (${look})`);
    }
    await page.close();
  }
});

test('language and theme are remembered', async () => {
  const page = await open('overview');
  await page.getByRole('button', { name: 'Dark' }).click();
  await picture(page, 'overview-dark');
  await page.getByRole('button', { name: '中文' }).click();
  await page.reload();
  await shows(page.locator('html[lang=zh-CN][data-theme=dark] h1'), '2 个服务均可用');
  await page.getByRole('button', { name: '浅色' }).click();
  await picture(page, 'overview-light-zh');
});

test('the keyboard alone finds a service and opens it', async () => {
  const page = await open('overview');
  async function tabTo(selector: string) {
    for (let tabs = 0; !(await page.locator(`${selector}:focus-visible`).count()); tabs++) {
      assert.ok(tabs < 30, `Tab does not reach ${selector}`);
      await page.keyboard.press('Tab');
    }
  }
  await tabTo('nav [href="#/services"]');
  await page.keyboard.press('Enter');
  await shows(page.locator('.content:focus h1'), 'Services');
  await tabTo('.find');
  await page.keyboard.type('tcp 8080');
  await tabTo('.turn');
  await page.keyboard.press('Space');
  await page.locator('.turn[aria-expanded=false]').waitFor();
  await tabTo('td a');
  await page.keyboard.press('Enter');
  await shows(page.locator('h1'), '192.0.2.100:8080 is up');

  await go(page, 'events');
  await tabTo('[role=tab]');
  await page.keyboard.press('ArrowRight');
  await shows(page.locator('[aria-selected=true]:focus'), 'Audit trail');
});
