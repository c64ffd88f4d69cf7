<?php
// A Laravel application in one file. Debian has the framework, but not the skeleton of a project.
require 'Illuminate/autoload.php';

use Illuminate\Http\Request;

class Kernel extends Illuminate\Foundation\Http\Kernel
{
    protected $bootstrappers = [];
}

class Handler extends Illuminate\Foundation\Exceptions\Handler
{
    public function render($request, Throwable $e)
    {
        return $this->isHttpException($e) ? new Illuminate\Http\Response('no such route', $e->getStatusCode()) : throw $e;
    }

    public function report(Throwable $e)
    {
    }
}

$app = new Illuminate\Foundation\Application(dirname(__DIR__));
$app->instance('config', new Illuminate\Config\Repository());
$app->singleton(Illuminate\Contracts\Debug\ExceptionHandler::class, Handler::class);
Illuminate\Support\Facades\Facade::setFacadeApplication($app);

$router = $app['router'];
$router->get('/', fn () => 'home');
$router->get('/sheep/{name}', fn (Request $r, $name) => "$name, page {$r->query('page')}, at {$r->url()} from {$r->ip()}");
$router->get('/old', fn () => redirect('/sheep/new'));
$router->post('/form', fn (Request $r) => $r->input('name'));
$router->post('/upload', fn (Request $r) => hash_file('sha256', $r->file('file')->move(storage_path('app/public'), $r->file('file')->getClientOriginalName())));
$router->get('/die', fn () => posix_kill(getmypid(), 9));
$router->get('/notice', fn () => (string) error_log('a notice'));

(new Kernel($app, $router))->handle(Request::capture())->send();
