<script lang="ts">
  import { moment } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import { route } from '../lib/route.svelte';
  import { session } from '../lib/session.svelte';
  import Empty from '../ui/Empty.svelte';
  import Tabs from '../ui/Tabs.svelte';
  import { allEvents } from './all.svelte';
  import Audit from './Audit.svelte';
  import Happened from './Happened.svelte';
  import { t } from './words';

  const events = allEvents();
  const tab = $derived(route.choice('tab', ['happened', 'audit']));
  const from = $derived(Date.parse(events()[0]?.time ?? live.status?.started ?? ''));
</script>

<main id="main">
  <div class="title">
    <h1>{t.title}</h1>
    {#if tab === 'happened'}<p class="muted">{t.since(moment(from))}</p>{/if}
  </div>
  <Tabs
    label={t.title}
    options={{ happened: t.happened, audit: t.audit }}
    bind:value={() => tab, (value) => route.set('tab', value)}
  >
    {#if tab === 'happened'}<Happened events={events()} {from} />{:else if session.may('administer')}<Audit />{:else}<Empty
        title={t.adminsOnly}
      />{/if}
  </Tabs>
</main>
