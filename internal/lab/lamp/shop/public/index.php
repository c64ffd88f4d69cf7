<?php
// The example shop of Drover's LAMP guide. Every request starts here.

require __DIR__ . '/../lib/database.php';
require __DIR__ . '/../lib/http.php';
require __DIR__ . '/../lib/session.php';

const PAGES = ['/' => 'products', '/login' => 'login', '/logout' => 'logout', '/orders' => 'orders', '/pictures' => 'pictures'];

header('X-Server: ' . gethostname());
$path = explode('?', $_SERVER['REQUEST_URI'])[0];
if ($path === '/health') {
    exit("ok\n"); // without the database: its failure must not take all web servers out
}

ob_start();
try {
    $page = PAGES[$path] ?? throw new Refusal('There is no such page.', 404);
    if ($page === 'login' || isset($_COOKIE[session_name()])) {
        start_session();
    }
    if (posted()) {
        check_csrf();
    }
    require __DIR__ . "/../pages/$page.php";
    session_write_close();
} catch (Refusal $e) {
    ob_clean();
    http_response_code($e->getCode());
    echo '<p class="error">', html($e->getMessage()), '</p>';
} catch (mysqli_sql_exception $e) {
    error_log("shop: database error {$e->getCode()}: {$e->getMessage()}");
    ob_clean();
    http_response_code(503);
    echo '<p class="error">The database is not available. Reload in a moment: you will not order twice.</p>';
}
$content = ob_get_clean();
require __DIR__ . '/../pages/layout.php';
