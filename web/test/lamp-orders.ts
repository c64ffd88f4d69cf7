// Switchover and restore on the LAMP site. test/lamp runs one act at a time, and looks at the servers in between.
import assert from 'node:assert/strict';
import { accessible, launch, picture } from './browser.ts';

const browser = await launch();
const page = await browser.newPage({
  baseURL: process.env.CONSOLE,
  ignoreHTTPSErrors: true,
  locale: 'en-GB',
  viewport: { width: 1280, height: 960 },
  timezoneId: 'Asia/Shanghai', // not the servers' zone
});
page.setDefaultTimeout(120_000);
const errors: Error[] = [];
page.on('pageerror', (error) => errors.push(error));

const button = (name: string) => page.getByRole('button', { name, exact: true });
const shows = (where: string, hasText: RegExp) => page.locator(where, { hasText }).waitFor();
const latest = (text: RegExp) => shows('.panel .checks li:first-child', text);

async function look(name: string) {
  await picture(page, `orders-${name}`);
  await accessible(page);
}

const acts: Record<string, () => Promise<void>> = {
  async notAllowed() {
    await page.goto('/#/data?tab=database');
    await shows('.panel', /rs1 does not allow this.*allow switchover.*drover mariadb switchover --to rs2/s);
    assert.equal(await button('Switch over…').count(), 0);
    await look('not-allowed');
  },

  async maintenance() {
    await page.goto('/#/data?tab=database');
    await shows('.panel', /rs2 would get no writes as the primary: it is disabled in 192.0.2.101:3306/);
    assert.equal(await page.locator('.panel', { hasText: '--to rs2' }).count(), 0);
    await look('maintenance');
  },

  async switchover() {
    await page.goto('/#/data?tab=database');
    await button('Switch over…').click();
    await shows('dialog', /rs1 will replicate from it/);
    await page.getByLabel('Reason').fill('new disk');
    await look('switchover');
    // The first answer is lost on its way, so the user sends the order again.
    await page.route('**/v1/orders/switchover', (route) => route.fetch().then(() => route.abort()), { times: 1 });
    await button('Switch over').click();
    await shows('dialog', /does not answer/);
    await button('Switch over').click();
    await page.locator('dialog').waitFor({ state: 'detached' });
    await latest(/Done: Make rs2 the primary.*admin/s);
    await shows('.panel', /--to rs1/);
    await look('switched');
  },

  async startCopy() {
    await page.goto('/#/data?tab=backups');
    await page.getByLabel('Its name').fill('shop.<b>typo');
    await button('Restore…').click();
    await shows('dialog', /has no table "shop.<b>typo"/);
    assert.ok(await button('Restore a copy').isDisabled());
    await look('refused');
    await button('Cancel').click();

    await page.getByLabel('Its name').fill('shop.products');
    await page.getByLabel('As it was at').fill(process.env.MOMENT?.replace(/:00$/, '') ?? '');
    await button('Restore…').click();
    await shows('dialog', /on rs2.*You get the data as of.*--beside/s);
    await look('restore');
    await button('Restore a copy').click();
    await latest(/Running/);
    await page.reload();
    await latest(/Running: Restore a copy of shop.products.*waiting for another backup/s);
    assert.ok(await button('Restore…').isDisabled());
    await look('running');
  },

  async replace() {
    await page.goto('/#/data?tab=backups');
    await latest(/Done: Restore a copy.*drover_copy_.*the live data had 0/s);
    await look('copied');
    await button('Replace the live data…').click();
    await shows('dialog', /You get the data as of/);
    assert.ok(await button('Replace the live data').isDisabled());
    await page.getByLabel('To confirm').fill('shop.products');
    await look('replace');
    await button('Replace the live data').click();
    await latest(/Done: Replace shop.products.*drover_old_/s);
  },

  async folderInChinese() {
    await page.addInitScript(`localStorage.language = 'zh'`);
    await page.emulateMedia({ colorScheme: 'dark' });
    await page.goto('/#/data?tab=backups');
    await page.getByLabel('恢复对象').selectOption('folder');
    await page.getByLabel('名称').selectOption('rs1:/var/www/shop');
    await button('恢复…').click();
    await page.getByRole('radio', { name: '覆盖线上数据' }).check();
    await page.getByLabel('以确认').fill('/var/www/shop');
    await shows('dialog', /解包约需/);
    await page.setViewportSize({ width: 390, height: 800 });
    await look('folder-phone-zh');
    await page.setViewportSize({ width: 1280, height: 960 });
    await button('覆盖线上数据').click();
    await latest(/已完成：覆盖 \/var\/www\/shop/);
    await look('folder-zh');
  },
};

try {
  assert.ok((await page.request.post('/console/login', { data: { user: 'admin', password: process.env.PASSWORD } })).ok());
  const act = acts[process.argv[2] ?? ''];
  assert.ok(act);
  await act();
  assert.deepEqual(errors, []);
} catch (error) {
  await picture(page, 'orders-failed');
  throw error;
} finally {
  await browser.close();
}
