<script lang="ts"></script>

<main id="main"><h1>Data</h1></main>
