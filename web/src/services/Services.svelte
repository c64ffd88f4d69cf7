<script lang="ts"></script>

<main id="main"><h1>Services</h1></main>
