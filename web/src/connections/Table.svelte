<!-- @component A page of the connection table. It changes only when the user asks. -->
<script lang="ts">
  import { onMount } from 'svelte';
  import { answer, api, messageOf, type Schemas } from '../lib/api';
  import { clock, duration } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import Empty from '../ui/Empty.svelte';
  import Field from '../ui/Field.svelte';
  import Form from '../ui/Form.svelte';
  import Loading from '../ui/Loading.svelte';
  import Scroll from '../ui/Scroll.svelte';
  import { t } from './words';

  interface Filter {
    client?: string;
    server?: string;
  }

  let client = $state('');
  let server = $state('');
  let page = $state.raw<Schemas['RulesConnectionPage'] & { filter: Filter; time: number }>();
  let error = $state('');

  async function read(filter: Filter = {}, after?: number) {
    page = {
      ...(await answer(api.GET('/v1/connections', { params: { query: { ...filter, after, limit: 20 } } }))),
      filter,
      time: live.now,
    };
  }

  onMount(() => void read().catch((failure) => (error = messageOf(failure))));
</script>

<section class="panel">
  <div class="head"><h2>{t.table} <small>{page && t.asOf(clock(page.time))}</small></h2></div>
  <Form action={t.look} send={() => read({ client: client.trim() || undefined, server: server.trim() || undefined })}>
    <Field label={t.client} name="client" placeholder={t.example} required={false} bind:value={client} />
    <Field label={t.server} name="server" placeholder={t.example} required={false} bind:value={server} />
  </Form>
  {#if page?.connections?.length}
    <Scroll label={t.table}>
      <table>
        <thead>
          <tr>
            <th>{t.protocol}</th><th>{t.client}</th><th>{t.service}</th><th>{t.server}</th><th>{t.state}</th><th class="n">
              {t.expires}
            </th>
          </tr>
        </thead>
        <tbody>
          {#each page.connections as row, i (i)}
            <tr>
              <td>{row.protocol}</td><td class="addr">{row.client}</td><td class="addr">{row.virtual}</td><td class="addr">
                {row.server}
              </td><td>{row.state}</td><td class="n">{duration(row.expires_seconds)}</td>
            </tr>
          {/each}
        </tbody>
      </table>
    </Scroll>
  {:else if page}<Empty title={t.none} />{:else}<Loading {error} />{/if}
  {#if page?.next}<Form action={t.next} send={() => read(page?.filter, page?.next)} />{/if}
  <p class="shell">drover ipvsadm -Lnc</p>
</section>
