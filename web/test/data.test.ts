// File sync and the database need the LAMP site: see lamp.ts.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { accessible, open, picture, shows, test } from './harness.ts';
import { atEnd, folder, on, pidOf } from './lab.ts';

test('backups are drawn on their bases, and those that a restore needs stand out', async () => {
  const file = `${folder}/rs1.conf`;
  const original = readFileSync(file, 'utf8');
  const reload = () => process.kill(pidOf('rs1', 'agent'), 'SIGHUP');
  atEnd(() => (writeFileSync(file, original), reload()));
  mkdirSync(`${folder}/www`);
  writeFileSync(`${folder}/www/index.html`, 'hello');
  writeFileSync(
    file,
    `${original}backup {\nrepository ${folder}/backups\nfolder ${folder}/www\nfull never\nincremental never\n}\n`,
  );
  for (const job of ['run full', 'run incremental', 'run differential', 'verify'])
    await on('rs1', `drover backup ${job} -f ${file} --state ${folder}/rs1.agent`);
  reload();

  const page = await open('data?tab=backups');
  await shows(page.locator('tbody'), /differential.*proven by a restore.*incremental.*full/);
  const bricks = await page
    .locator('.chart rect')
    .evaluateAll((all) => all.map((rect) => ({ y: rect.getBoundingClientRect().y, needed: rect.matches('.needed') })));
  const levels = [...new Set(bricks.map(({ y }) => y))].sort((a, b) => b - a);
  assert.deepEqual(
    bricks.map(({ y, needed }) => `${levels.indexOf(y)} ${needed}`),
    ['0 true', '1 false', '1 true'],
  );
  await accessible(page);
  await picture(page, 'data-backups');
});
