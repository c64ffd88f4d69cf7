<script lang="ts">
  import { answer } from '../lib/api';
  import { session } from '../lib/session.svelte';
  import Ask from './Ask.svelte';
  import { own, type TOTPKey } from './client';
  import Field from '../ui/Field.svelte';
  import Form from '../ui/Form.svelte';
  import Secret from './Secret.svelte';
  import { t } from './words';

  let offer = $state.raw<TOTPKey>();
  let code = $state('');
  let password = $state('');
  let recovery = $state.raw<string[]>();
  let turningOff = $state(false);

  function reset() {
    [offer, code, password, turningOff] = [undefined, '', '', false];
  }

  async function turnOn() {
    recovery = await answer(own.POST('/console/totp/on', { body: { code, password } }));
    await session.refresh();
    reset();
  }
</script>

{#snippet passwordField()}
  <Field label={t.yourPassword} name="password" type="password" autocomplete="current-password" bind:value={password} />
{/snippet}

<section class="panel">
  <div class="head"><h2>{t.twoFactor}</h2></div>
  {#if session.user?.totp}
    <p>{t.codesLeft(session.user.recovery_codes)}</p>
    <button class="btn" onclick={() => (turningOff = true)}>{t.turnOff}…</button>
  {:else if offer}
    <Form action={t.turnOn} send={turnOn} oncancel={reset}>
      <ol class="todo factor">
        <li>
          <h3>{t.scan}</h3>
          <div class="code">
            <img src={offer.qr} alt={t.qr} />
            <div>
              <p class="aside">{t.orType}</p>
              <p class="addr key">{offer.key.match(/.{4}/g)?.join(' ')}</p>
            </div>
          </div>
        </li>
        <li>
          <Field
            label={t.sixDigits}
            name="code"
            class="addr six"
            inputmode="numeric"
            placeholder="000000"
            focus
            bind:value={code}
          />
        </li>
        <li>{@render passwordField()}</li>
      </ol>
    </Form>
  {:else}
    <Form action="{t.setUp}…" send={async () => (offer = await answer(own.POST('/console/totp/key')))}>
      <p>{t.passwordAlone}</p>
    </Form>
  {/if}
</section>

{#if recovery}
  <Secret title={t.saveCodes} note={t.codesOnce} text={recovery.join('\n')} onclose={() => (recovery = undefined)} />
{/if}
{#if turningOff}
  <Ask
    title={t.turnOffTitle}
    action={t.turnOff}
    destructive
    onclose={reset}
    send={() => answer(own.POST('/console/totp/off', { body: { password } }))}
  >
    {@render passwordField()}
  </Ask>
{/if}

<style>
  /* Scanners need a light margin in both themes. */
  img {
    width: 180px;
    height: 180px;
    padding: 10px;
    background: #fff;
  }
  .key {
    width: 10ch;
    white-space: normal;
  }
</style>
