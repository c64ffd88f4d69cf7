import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import axe from 'axe-core';
import { chromium, type Page } from 'playwright-core';

export const launch = () =>
  chromium.launch({
    executablePath: execSync('command -v chromium').toString().trim(),
    args: [
      '--disable-gpu',
      '--disable-quic',
      '--no-proxy-server',
      '--disable-lcd-text',
      '--font-render-hinting=none',
      '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*',
    ],
  });

/** Saves web/pictures/NAME.png. */
export const picture = (page: Page, name: string) => page.screenshot({ path: `pictures/${name}.png`, caret: 'initial' });

/** Fails if axe finds something serious. */
export async function accessible(page: Page) {
  if (!(await page.evaluate(() => 'axe' in window))) await page.evaluate(axe.source);
  const violations = await page.evaluate<axe.Result[]>(
    `axe.run({ resultTypes: ['violations'], preload: false }).then((r) => r.violations)`,
  );
  const serious = violations.filter(({ impact }) => impact === 'serious' || impact === 'critical');
  assert.deepEqual(
    serious.flatMap(({ id, nodes }) => nodes.map((node) => `${page.url()} ${id}: ${node.html} ${node.failureSummary}`)),
    [],
  );
}
