<?php
$products = query('reader', 'SELECT id, name, cents, @@hostname AS server FROM products ORDER BY id');
?>
<h1>Products</h1>
<table>
    <?php foreach ($products as $product): ?>
        <tr>
            <td><?= html($product['name']) ?></td>
            <td class="number"><?= price($product['cents']) ?></td>
            <td class="number">
                <?php if (isset($_SESSION['user'])): ?>
                    <form method="post" action="/orders">
                        <?= csrf_field() ?>
                        <input type="hidden" name="token" value="<?= bin2hex(random_bytes(16)) ?>">
                        <input type="hidden" name="product" value="<?= html($product['id']) ?>">
                        <input type="number" name="quantity" value="1" min="1" max="99" aria-label="Quantity">
                        <button>Order</button>
                    </form>
                <?php else: ?>
                    <a href="/login">Log in to order</a>
                <?php endif ?>
            </td>
        </tr>
    <?php endforeach ?>
</table>
<p class="note">Read from the database on <?= html($products[0]['server'] ?? 'a replica') ?></p>
