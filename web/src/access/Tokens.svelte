<script lang="ts">
  import { answer } from '../lib/api';
  import { daysAgo, moment } from '../lib/format';
  import { settings } from '../lib/settings.svelte';
  import Empty from '../ui/Empty.svelte';
  import Loading from '../ui/Loading.svelte';
  import AddToken from './AddToken.svelte';
  import { own } from './client';
  import { list } from './list';
  import Remove from './Remove.svelte';
  import { roleName, t } from './words';

  const warningDays = 14;
  const tokens = list(() => answer(own.GET('/console/tokens')));
  let adding = $state(false);
  let revoking = $state('');
  const expiry = (end: Date) => (end < new Date() ? t.expired : end.toLocaleDateString(settings.locale, { dateStyle: 'medium' }));
</script>

<section aria-label={t.tokens}>
  <div class="head">
    <h2>{t.tokens} <small>{t.forPrograms}</small></h2>
    <button class="btn small" onclick={() => (adding = true)}>{t.createToken}…</button>
  </div>
  {#if !tokens.value || tokens.error}
    <Loading error={tokens.error} />
  {:else if !tokens.value.length}
    <Empty title={t.noTokens} hint={t.noTokensHint} />
  {:else}
    <table class="wide">
      <thead>
        <tr>
          <th>{t.name}</th>
          <th class="only-wide">{t.role}</th>
          <th class="only-wide">{t.paths}</th>
          <th class="only-wide">{t.by}</th>
          <th class="only-wide">{t.lastUsed}</th>
          <th>{t.expires}</th>
          <th><span class="sr">{t.actions}</span></th>
        </tr>
      </thead>
      <tbody>
        {#each tokens.value as token (token.name)}
          {const end = $derived(expiry(new Date(token.expires)))}
          <tr>
            <td class="free"><b>{token.name}</b></td>
            <td class="only-wide">{roleName(token.role)}</td>
            <td class={['free only-wide', { addr: token.paths }]}>{token.paths?.join(' ') ?? t.all}</td>
            <td class="free only-wide">{token.by}</td>
            <td class="only-wide">
              {token.last_used ? moment(token.last_used.time) : t.never} <span class="addr muted">{token.last_used?.from}</span>
            </td>
            <td>
              {#if daysAgo(token.expires) > -warningDays}<b>{end}</b>{:else}{end}{/if}
            </td>
            <td class="n"><button class="btn small" onclick={() => (revoking = token.name)}>{t.revoke}…</button></td>
          </tr>
        {/each}
      </tbody>
    </table>
  {/if}
</section>

{#if adding}<AddToken onclose={() => (adding = false)} />{/if}
{#if revoking}
  <Remove
    name={revoking}
    title={t.revokeToken(revoking)}
    effects={t.revokeEffects}
    action={t.revoke}
    onclose={() => (revoking = '')}
    send={() => answer(own.DELETE('/console/tokens', { params: { query: { name: revoking } } }))}
  />
{/if}
