<script lang="ts">
  import type { Schemas } from '../lib/api';
  import { count, size } from '../lib/format';
  import type { Health } from '../lib/services';
  import Shape from '../ui/Shape.svelte';
  import { lag } from './reports';
  import { t, terms } from './words';

  let { tree, from }: { tree: Schemas['FilesyncTreeStatus']; from: string } = $props();
  const shapes: Record<string, Health> = { 'in step': 'up', syncing: 'up', failing: 'down', away: 'down' };
</script>

<div class="split">
  <section>
    <div class="head">
      <h2>{tree.name} <small><code>{tree.path}</code> {tree.release}</small></h2>
      <span class="aside">{t.tree(from, tree.files, size(tree.bytes))}</span>
    </div>
    <table class="fixed">
      <thead>
        <tr>
          <th class="w-160">{t.server}</th><th>{t.state}</th><th class="n w-96">{t.behind}</th><th class="n w-96">
            {t.queue}
          </th><th class="n w-128 only-wide">{t.drift}</th>
        </tr>
      </thead>
      <tbody>
        {#each tree.servers ?? [] as { name, state, behind_seconds, queue, copy, last_error } (name)}
          <tr>
            <td>{name}</td>
            <td class="wrap">
              <Shape health={shapes[state] ?? 'risk'} />
              {terms[state] ?? state} <span class="muted">{shapes[state] === 'down' ? last_error : copy?.paused}</span>
            </td>
            <td class="n">{lag(behind_seconds)}</td><td class="n">{count(queue)}</td><td class="n only-wide">
              {count(copy?.drift)}
            </td>
          </tr>
        {/each}
      </tbody>
    </table>
    {#each [tree.problem, tree.paused, ...(tree.warnings ?? [])].filter(Boolean) as warning, i (i)}<p class="gap">
        <Shape health="risk" />
        {warning}
      </p>{/each}
  </section>
</div>
