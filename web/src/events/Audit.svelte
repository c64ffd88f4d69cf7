<script lang="ts">
  import { own } from '../access/client';
  import { answer, api } from '../lib/api';
  import { clock, daysAgo, moment } from '../lib/format';
  import { poll } from '../lib/poll.svelte';
  import { plainNames, reasonText, withReason } from '../lib/reasons';
  import { found } from '../lib/table.svelte';
  import Empty from '../ui/Empty.svelte';
  import Find from '../ui/Find.svelte';
  import Loading from '../ui/Loading.svelte';
  import Pick from '../ui/Pick.svelte';
  import Shape from '../ui/Shape.svelte';
  import Text from '../ui/Text.svelte';
  import { t } from './words';

  const [pageSize, mostEntries] = [200, 10_000];
  let show = $state<'done' | 'refused'>('done');
  let limit = $state(pageSize);
  let source = $state<'cluster' | 'logins'>('cluster');
  const params = $derived({ query: { limit, refused: show === 'refused' } });
  const trail = poll(
    () => (source === 'logins' ? answer(own.GET('/console/audit', { params })) : answer(api.GET('/v1/audit', { params }))),
    5,
  );
  const all = $derived((trail.value?.entries ?? []).toSorted((a, b) => b.seq - a.seq));
  const entries = $derived(
    found(all, (entry) => [entry.user, entry.from, plainNames(reasonText(entry.what)), entry.reason, entry.error]),
  );
</script>

<div class="tools" role="search">
  <Find placeholder={t.find} />
  <Pick label={t.audit} options={{ cluster: t.cluster, logins: t.logins }} bind:value={source} />
  <Pick label={t.show} options={{ done: t.done, refused: t.refused }} bind:value={show} />
  {#if trail.value?.broken}<p class="failed" role="alert">
      <Shape health="down" />{withReason(t.broken, trail.value.broken)}
    </p>{/if}
</div>
{#if !trail.value}
  <Loading error={trail.error} />
{:else if entries.length}
  <table class="audit fixed">
    <thead>
      <tr>
        <th class="w-128">{t.when}</th><th class="w-128">{t.who}</th><th class="w-160">{t.from}</th><th>{t.what}</th><th
          class="w-200"
        >
          {t.reason}
        </th>
      </tr>
    </thead>
    <tbody>
      <!-- A damaged trail can have a number twice. -->
      {#each entries as entry, i (trail.value.broken ? i : entry.seq)}
        <tr>
          <td>{daysAgo(entry.time) ? moment(entry.time) : clock(entry.time)}</td>
          <td class="wrap"><b>{entry.user}</b></td>
          <td class="wrap muted"><Text text={entry.from ?? ''} /></td>
          <td class="wrap"><Text text={withReason(plainNames(reasonText(entry.what)), entry.error)} /></td>
          <td class="wrap">{entry.from ? entry.reason : reasonText(entry.reason)}</td>
        </tr>
      {/each}
    </tbody>
  </table>
{:else}
  <Empty title={t.none} />
{/if}
{#if all.length === limit && limit < mostEntries}<button class="btn foot" onclick={() => (limit += pageSize)}>
    {t.older}
  </button>{/if}
{#if source === 'cluster'}<p class="shell foot">drover changes{show === 'refused' ? ' --refused' : ''}</p>{/if}
