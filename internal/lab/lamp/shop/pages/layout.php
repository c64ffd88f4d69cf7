<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>The Drover's Shop</title>
<link rel="stylesheet" href="/style.css">
<nav>
    <a href="/">The Drover's Shop</a>
    <a href="/orders">Orders</a>
    <a href="/pictures">Pictures</a>
    <?php if (isset($_SESSION['user'])): ?>
        <form method="post" action="/logout"><?= csrf_field() ?><button>Log out <?= html($_SESSION['name']) ?></button></form>
    <?php else: ?>
        <a href="/login">Log in</a>
    <?php endif ?>
</nav>
<main><?= $content ?></main>
<footer>Served by <?= html(gethostname()) ?></footer>
</html>
