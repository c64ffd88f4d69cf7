// Makes the pictures of the READMEs: make test-console FILES=readme
import { setTimeout } from 'node:timers/promises';
import { go, open, picture, shows, test } from './harness.ts';
import { on, stop } from './lab.ts';

/** Uploads in waves, so that the curves have something to show. */
const load = (seconds: number) => `
  const body = Buffer.alloc(40000);
  const post = (port) => http.request({ host: '192.0.2.100', port, method: 'POST', agent: false }, (r) => r.resume()).on('error', () => {}).end(body);
  setInterval(() => Math.random() < 0.6 + 0.2 * Math.sin(Date.now() / 25000) && post(Math.random() < 0.8 ? 80 : 8080), 15);
  setTimeout(process.exit, ${seconds * 1000})`;

test('the pictures of the READMEs', async () => {
  const loaded = on('client', 'node -e', load(240));
  await setTimeout(200_000);
  await stop('rs3');
  for (const [name, locale] of Object.entries({ console: 'en-GB', 'console.zh': 'zh-CN' })) {
    const page = await open('overview', { locale, viewport: { width: 1440, height: 720 }, deviceScaleFactor: 1.5 });
    await shows(page.locator('h1'), /^(\S+ 起，)?rs3/);
    await page.locator('.hour .peak').first().waitFor();
    await page.screenshot({ path: `../docs/pictures/${name}.png` });
    await go(page, 'service?key=tcp/192.0.2.100:80');
    await page.locator('.chart .main').waitFor();
    await picture(page, `service-under-load-${locale}`);
  }
  await loaded;
});
