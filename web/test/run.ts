// Runs the files that match the argument, one after the other, with one lab and one browser. test/console starts it.
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { after, describe } from 'node:test';
import { browser } from './harness.ts';

describe('the console', async () => {
  after(() => browser.close());
  const files = readdirSync(import.meta.dirname).filter(
    (name) => name.match(process.argv[2] ?? '') && /\.(test|bench|picture)\.ts$/.test(name),
  );
  if (!files.length) await browser.close();
  assert.ok(files.length, 'no file matches');
  for (const name of files.sort()) await import(`./${name}`);
});
