// The Data screen on the LAMP site. test/lamp runs it, with the console's address and its administrator's password.
import assert from 'node:assert/strict';
import { accessible, launch, picture } from './browser.ts';

const expected = {
  files: /\/var\/www\/shop.*in step/s,
  database: /192.0.2.101:3306.*primary.*replica.*drover mariadb switchover --to rs2/s,
  backups: /Last backup.*\d\d:\d\d.*drover backup restore/s,
};

const browser = await launch();
try {
  const page = await browser.newPage({ baseURL: process.env.CONSOLE, ignoreHTTPSErrors: true, locale: 'en-GB' });
  page.setDefaultTimeout(120_000);
  assert.ok((await page.request.post('/console/login', { data: { user: 'admin', password: process.env.PASSWORD } })).ok());
  for (const [tab, hasText] of Object.entries(expected)) {
    await page.goto(`/#/data?tab=${tab}`);
    await page.locator('main', { hasText }).waitFor();
    await picture(page, `lamp-${tab}`);
    await accessible(page);
  }
  await page.goto('/#/overview');
  await page.locator('.topo').waitFor();
  await picture(page, 'lamp-overview');
} finally {
  await browser.close();
}
