<script lang="ts"></script>

<main id="main"><h1>Servers</h1></main>
