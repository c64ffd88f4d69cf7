import assert from 'node:assert/strict';
import { accessible, go, open, picture, shows, test } from './harness.ts';
import { atEnd, configure, eventually, on, status } from './lab.ts';

const scheduler = async () => (await status('director1')).virtual_servers?.[0]?.scheduler;
const hasServices = (n: number) => eventually(async () => assert.equal((await status('director1')).virtual_servers?.length, n));

test('an administrator mends a mistake, applies, lets the time run out, and then keeps the change', async () => {
  atEnd(() => on('director1', 'drover config rollback').catch(() => 'nothing waits'));
  const page = await open('config');
  const press = (name: string) => page.getByRole('button', { name, exact: true }).first().click();
  const editor = page.locator('textarea');
  const original = await editor.inputValue();

  await editor.fill(original.replace('lb_algo wrr', 'lb_algo lcc'));
  const line = original.split('\n').findIndex((text) => text.includes('lb_algo wrr')) + 1;
  await press(`Line ${line}`);
  await shows(page.locator('.backdrop .error'), new RegExp(`^${line} .*lcc`));
  assert.ok(await page.getByRole('button', { name: 'Compare' }).isDisabled());
  await picture(page, 'config-mistake');
  await page.keyboard.insertText('    lb_algo lc');
  await press('Compare');
  await shows(page.locator('.diff .add'), 'lb_algo lc');
  await page.getByLabel('Seconds').fill('1');
  await press('Apply');
  await shows(page.getByRole('status'), 'rolled back');
  await eventually(async () => assert.deepEqual([await editor.inputValue(), await scheduler()], [original, 'wrr']));

  await press('Load');
  await eventually(async () => assert.match(await editor.inputValue(), /lb_algo lc\n/));
  await press('Compare');
  await page.getByLabel('Seconds').fill('600');
  await press('Apply');
  await shows(page.locator('.keep'), 'Keep the new configuration?');
  await picture(page, 'config-confirm');
  await press('Keep it');
  await editor.waitFor();
  assert.equal(await scheduler(), 'lc');
});

test('a draft that ends connections is guarded, survives other editors, and is rolled back by hand', async () => {
  const page = await open('config');
  const editor = page.locator('textarea');
  const original = await editor.inputValue();
  const draft = original.slice(0, original.lastIndexOf('virtual_server'));
  await editor.fill(draft);
  await page.getByRole('button', { name: 'Compare' }).click();
  await shows(page.locator('main'), /open connections? would end.*Drain those servers first/);
  assert.ok(await page.getByRole('button', { name: 'Apply' }).isDisabled());
  await accessible(page);
  await picture(page, 'config-guard');
  await page.getByRole('button', { name: '中文' }).click();
  await shows(page.locator('.checks'), /:8080：\d+ 个连接将中断/);
  await page.getByRole('button', { name: 'English' }).click();

  await go(page, 'services');
  await configure('director1', (text) => `${text}# by somebody else\n`);
  await go(page, 'config');
  await shows(page.locator('main'), 'Somebody has changed the file');
  assert.equal(await editor.inputValue(), draft);

  atEnd(() => on('director1', 'drover config rollback').catch(() => 'nothing waits'));
  const press = (name: string) => page.getByRole('button', { name }).click();
  await press('Discard');
  await eventually(async () => assert.match(await editor.inputValue(), /somebody else/));
  await editor.fill(draft);
  await press('Compare');
  await page.getByLabel('Seconds').fill('600');
  await page.getByRole('checkbox').check();
  await press('Apply');
  await hasServices(1);
  await press('Roll back now');
  await hasServices(2);
});
