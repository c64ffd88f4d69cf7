<!-- @component How far each server is behind in each tree, and below that, what needs a look. -->
<script lang="ts">
  import type { Schemas } from '../lib/api';
  import { count, size, unknown } from '../lib/format';
  import { withReason } from '../lib/reasons';
  import type { Health } from '../lib/services';
  import { naturally } from '../lib/table.svelte';
  import Scroll from '../ui/Scroll.svelte';
  import Shape from '../ui/Shape.svelte';
  import Text from '../ui/Text.svelte';
  import { lag, type Report } from './reports';
  import { t, terms } from './words';

  type Tree = Schemas['FilesyncTreeStatus'];
  let { reports }: { reports: [string, Report & { tree: Tree }][] } = $props();

  const shapes: Record<string, Health> = { 'in step': 'up', syncing: 'up', failing: 'down', away: 'down' };
  const trees = $derived(reports.map(([, { tree }]) => tree));
  const copies = $derived(trees.flatMap((tree) => (tree.servers ?? []).map((server) => ({ ...server, tree: tree.name }))));
  const names = $derived(
    [...new Set([...trees.flatMap(({ origin }) => origin || []), ...copies.map(({ name }) => name)])].sort(naturally),
  );
  const changed = $derived(copies.filter(({ copy }) => copy?.drift));

  // The verdict has the commands that end a pause.
  const pause = (text?: string) => text?.replace(/\. To .*/, '');
  const about = (subject: string, reasons: (string | undefined)[]) =>
    reasons.filter(Boolean).map((reason) => withReason(subject, reason));
  const warnings = $derived([
    ...trees.flatMap(({ name, problem, paused, warnings = [] }) => about(name, [problem, pause(paused), ...warnings])),
    ...copies.flatMap(({ tree, name, state, last_error, copy }) =>
      about(t.on(tree, name), [shapes[state] === 'down' ? last_error : pause(copy?.paused)]),
    ),
  ]);
</script>

<div class="head"><h2>{t.howFar}</h2></div>
<Scroll label={t.howFar}>
  <table class="fixed">
    <thead>
      <tr>
        <th class="w-160">{t.tree}</th><th class="folder only-wide">{t.folder}</th>
        {#each names as name (name)}<th class="w-160">{name}</th>{/each}
        <th class="n w-72">{t.queue}</th><th class="n w-96">{t.files}</th><th class="n w-96">{t.size}</th>
      </tr>
    </thead>
    <tbody>
      {#each reports as [subject, { tree, state }] (subject)}
        <tr class={{ stale: state !== 'answers' }}>
          <td>
            <b>{tree.name}</b>
            {#if tree.paused || tree.problem}<Shape health="risk" /> {t.paused}{/if}
          </td>
          <td class="only-wide"><code>{tree.path}</code> <span class="muted">{tree.merge ? t.merges : tree.release}</span></td>
          {#each names as name (name)}
            {const server = $derived(tree.servers?.find((server) => server.name === name))}
            <td>
              {#if server}
                <Shape health={shapes[server.state] ?? 'risk'} />
                {lag(server.behind_seconds)}
                <span class="muted">{terms[server.state] ?? server.state}</span>
              {:else}<span class="muted">{name === tree.origin ? t.isOrigin : unknown}</span>{/if}
            </td>
          {/each}
          <td class="n">{count(Math.max(0, ...(tree.servers ?? []).map(({ queue }) => queue)))}</td>
          <td class="n">{count(tree.files)}</td><td class="n">{size(tree.bytes)}</td>
        </tr>
      {/each}
    </tbody>
  </table>
</Scroll>
<div class="split block">
  <section>
    <div class="head"><h2>{t.warnings}</h2></div>
    <ul class="checks">
      {#each warnings as text, i (i)}<li><Shape health="risk" /><span><Text {text} /></span></li>
      {:else}<li><Shape health="up" />{t.nothing}</li>{/each}
    </ul>
  </section>
  <section>
    <div class="head"><h2>{t.drift}</h2></div>
    <ul class="checks">
      {#each changed as { tree, name, copy }, i (i)}
        <li>
          <Shape health="risk" />
          <div>
            {withReason(t.on(tree, name), t.changes(copy?.drift ?? 0))}
            {#each copy?.drift_examples ?? [] as { path }, i (i)}<p class="muted"><code>{path}</code></p>{/each}
          </div>
        </li>
      {:else}<li><Shape health="up" />{t.nothing}</li>{/each}
    </ul>
  </section>
</div>

<style>
  .folder {
    width: 340px;
  }
</style>
