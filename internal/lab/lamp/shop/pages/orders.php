<?php
$user = user();
if (posted()) {
    $token = field('token', '[0-9a-f]{32}', 'Order from the list of products.');
    $product = field('product', '[0-9]{1,9}', 'Order from the list of products.');
    $quantity = field('quantity', '[1-9][0-9]?', 'Order 1 to 99 pieces.');
    if (!query('writer', 'SELECT 1 FROM products WHERE id = ?', [$product])) {
        throw new Refusal('There is no such product.', 404);
    }
    // The token is unique, so a retry by PHP or by the visitor adds no second order.
    query('writer', 'INSERT INTO orders (user, token, product, quantity) VALUES (?, ?, ?, ?) ON DUPLICATE KEY UPDATE id = id',
        [$user, $token, $product, $quantity]);
    redirect('/orders');
}
// From the writer: visitors expect to see the order that they have just placed.
$orders = query('writer', 'SELECT o.id, placed, name, quantity, cents FROM orders o JOIN products p ON p.id = product
    WHERE user = ? ORDER BY o.id DESC LIMIT 50', [$user]);
?>
<h1>Your latest orders</h1>
<?php if (!$orders): ?>
    <p>None yet. <a href="/">See the products.</a></p>
<?php endif ?>
<table>
    <?php foreach ($orders as $order): ?>
        <tr>
            <td>No. <?= html($order['id']) ?></td>
            <td><?= html($order['placed']) ?></td>
            <td><?= html($order['quantity']) ?> × <?= html($order['name']) ?></td>
            <td class="number"><?= price($order['quantity'] * $order['cents']) ?></td>
        </tr>
    <?php endforeach ?>
</table>
