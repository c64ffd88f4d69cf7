<script lang="ts">
  import Door from '../access/Door.svelte';
  import { loadCatalogue } from '../lib/catalogue.svelte';
  import { session } from '../lib/session.svelte';
  import { settings } from '../lib/settings.svelte';
  import Loading from '../ui/Loading.svelte';
  import Layout from './Layout.svelte';
  import Sprite from './Sprite.svelte';

  $effect(() => {
    document.documentElement.dataset.theme = settings.theme;
    document.documentElement.lang = settings.locale;
  });

  $effect(() => {
    if (settings.language === 'zh') void loadCatalogue();
  });

  $effect(() => {
    if (session.state) return;
    void session.refresh();
    const retry = setInterval(session.refresh, 2000);
    return () => clearInterval(retry);
  });
</script>

<svelte:window onpointerdown={session.touch} onkeydown={session.touch} />

<Sprite />
{#if session.user}
  <Layout />
{:else if session.state}
  <div class="bare"><Door state={session.state} ondone={session.refresh} /></div>
{:else}
  <main><Loading /></main>
{/if}
