<script lang="ts">
  import { answer, api } from '../lib/api';
  import { moment } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import { poll } from '../lib/poll.svelte';
  import { session } from '../lib/session.svelte';
  import Empty from '../ui/Empty.svelte';
  import Loading from '../ui/Loading.svelte';
  import Tabs from '../ui/Tabs.svelte';
  import Compare from './Compare.svelte';
  import Confirm from './Confirm.svelte';
  import { draft } from './draft.svelte';
  import Edit from './Edit.svelte';
  import Versions from './Versions.svelte';
  import { t } from './words';

  let step = $state<'edit' | 'compare'>('edit');
  const history = poll(async () => {
    const history = await answer(api.GET('/v1/config/history'));
    if (session.may('administer') && !draft.changed && history.version !== draft.base?.version) await draft.follow();
    return history;
  }, 2);
  const latest = $derived(history.value?.versions?.at(-1));

  function onapplied() {
    draft.discard();
    step = 'edit';
    history.refresh();
  }
</script>

<main id="main">
  <div class="title">
    <h1>{t.title}</h1>
    <p class="muted"><code>{live.status?.config}</code> {t.only(live.name)}</p>
    <b role="status">{latest?.how === 'rolled back' ? t.rolledBack(moment(latest.time)) : ''}</b>
  </div>
  {#if !history.value}
    <Loading error={history.error} />
  {:else if !session.may('administer')}
    <div class="split"><Empty title={t.adminsOnly} /><Versions history={history.value} /></div>
  {:else if history.value.unconfirmed && !draft.changed}
    <Confirm trial={history.value.unconfirmed} ondone={history.refresh} />
  {:else}
    <Tabs label={t.title} options={{ edit: t.edit, compare: t.compare }} bind:value={step}>
      {#if step === 'edit'}<Edit history={history.value} oncompare={() => (step = 'compare')} />{:else}<Compare
          {onapplied}
        />{/if}
    </Tabs>
  {/if}
</main>

<style>
  main {
    overflow-wrap: anywhere;
  }
</style>
