<script lang="ts">
  import { roles } from '../lib/session.svelte';
  import { roleName, t } from './words';

  const rights = [
    ['watch', 'read'],
    ['operate', 'operate'],
    ['configure', 'administer'],
    ['manage', 'administer'],
  ] as const;
</script>

<section>
  <div class="head"><h2>{t.roles}</h2></div>
  <table class="roles">
    <thead>
      <tr>
        <th><span class="sr">{t.actions}</span></th>{#each roles as role (role)}<th>{roleName(role)}</th>{/each}
      </tr>
    </thead>
    <tbody>
      {#each rights as [right, lowest] (right)}
        <tr>
          <td>{t[right]}</td>
          {#each roles as role, rank (role)}
            {#if rank >= roles.indexOf(lowest)}<td>{t.yes}</td>{:else}<td class="zero">–</td>{/if}
          {/each}
        </tr>
      {/each}
    </tbody>
  </table>
</section>
