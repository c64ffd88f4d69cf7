<script lang="ts">
  import { onDestroy, onMount, untrack } from 'svelte';
  import { pending } from '../actions/order.svelte';
  import OrderDialog from '../actions/OrderDialog.svelte';
  import { messageOf } from '../lib/api';
  import { live } from '../lib/live.svelte';
  import { proxies } from '../lib/proxies.svelte';
  import { href, route } from '../lib/route.svelte';
  import Empty from '../ui/Empty.svelte';
  import Loading from '../ui/Loading.svelte';
  import Bar from './Bar.svelte';
  import { load, loadAllSoon, loaded } from './loaded.svelte';
  import NoWord from './NoWord.svelte';
  import { screens } from './screens';
  import { t } from './words';

  const screen = $derived(screens.find(({ path }) => path === route.screen));
  const code = $derived(screen && loaded.get(screen));
  let content: HTMLElement;
  let shown = route.screen;

  onMount(() => live.start());
  onMount(() => proxies.start());
  onMount(loadAllSoon);
  $effect.pre(() => void (screen && untrack(() => load(screen))));
  onDestroy(() => (pending.order = undefined));

  // A machine with a proxy and no director opens on its sites.
  $effect(() => {
    if (live.stale && !live.status && proxies.list?.length && location.hash.length <= 2) location.replace(href('sites'));
  });

  // Another screen starts at its top, also for the keyboard and screen readers.
  $effect(() => {
    if (route.screen === shown) return;
    shown = route.screen;
    content.focus({ preventScroll: true });
    scrollTo(0, 0);
  });
</script>

<button class="skip btn" onclick={() => content.focus()}>{t.skip}</button>
<Bar {screen} />
<div class={['content', { stale: live.stale && !screen?.standalone }]} tabindex="-1" bind:this={content}>
  {#if !screen}
    <main><Empty title={t.noScreen} /></main>
  {:else if code?.error}
    <main>
      <Empty title={t.broken} hint={messageOf(code.error)} /><button class="btn gap" onclick={() => location.reload()}>
        {t.retry}
      </button>
    </main>
  {:else if code?.component && (live.status || screen.standalone)}
    {#key screen}
      <svelte:boundary onerror={(error) => reportError(error)}>
        <code.component />
        {#snippet failed(error, reset)}
          <main>
            <Empty title={t.broken} hint={messageOf(error)} /><button class="btn gap" onclick={reset}>{t.retry}</button>
          </main>
        {/snippet}
      </svelte:boundary>
    {/key}
  {:else if !live.stale}
    <main><Loading /></main>
  {/if}
</div>
{#key pending.order}{#if pending.order}<OrderDialog order={pending.order} />{/if}{/key}
{#if live.stale}<NoWord />{/if}

<style>
  .content {
    outline: none;
  }
</style>
