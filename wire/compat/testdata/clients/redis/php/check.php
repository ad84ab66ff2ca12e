<?php
// Exercises typical uses of phpredis, Predis and Laravel's queues: check.php host port. It prints the answers.
[$host, $port] = [$argv[1], (int) $argv[2]];
require_once 'Illuminate/Queue/autoload.php';
require_once 'Illuminate/Redis/autoload.php';
require_once 'Illuminate/Events/autoload.php';
require_once 'Predis/Autoloader.php';

function say(string $what, $answer): void
{
    echo $what, ': ', json_encode($answer), "\n";
}

$r = new Redis();
$r->connect($host, $port);
$r->flushAll();
say('set', [$r->set('name', 'panda', ['nx', 'ex' => 100]), $r->set('name', 'bear', ['nx']), $r->get('name'), $r->get('nothing')]);
say('hash', [$r->hMSet('user', ['name' => 'Ann', 'age' => 3]), $r->hGetAll('user'), $r->hIncrBy('user', 'age', 1)]);
say('list', [$r->rPush('l', 'a', 'b'), $r->lRange('l', 0, -1), $r->blPop(['l'], 1), $r->brPop(['nothing'], 1)]);
say('zset', [$r->zAdd('z', 1.5, 'a', 2, 'b'), $r->zRange('z', 0, -1, true), $r->zRangeByScore('z', '-inf', '(2', ['withscores' => true])]);
say('stream', [$r->xAdd('x', '5-1', ['kind' => 'login']), $r->xGroup('CREATE', 'x', 'g', '0'), $r->xReadGroup('g', 'c', ['x' => '>'], 1), $r->xAck('x', 'g', ['5-1'])]);
say('exec', $r->multi()->incr('n')->get('n')->hGetAll('user')->exec());
say('pipeline', $r->multi(Redis::PIPELINE)->incr('n')->get('n')->exec());
say('script', [$r->eval('return {KEYS[1], ARGV[1], 3}', ['k', 'v'], 1), $r->script('exists', 'x'), $r->eval('return x.y'), $r->clearLastError()]);
$found = [];
for ($cursor = null; ($some = $r->scan($cursor, '*', 100)) !== false;) {
    array_push($found, ...$some);
}
sort($found);
say('scan', $found);
$r->setOption(Redis::OPT_SERIALIZER, Redis::SERIALIZER_PHP);
$r->set('object', ['a' => [1, 2.5, null]]);
say('serialized', $r->get('object'));

$r->flushAll();
Predis\Autoloader::register();
$p = new Predis\Client(['host' => $host, 'port' => $port]);
say('predis', [(string) $p->set('a', '1'), $p->incr('a'), $p->mget('a', 'b'), $p->lpush('l', ['x', 'y']), $p->lrange('l', 0, -1)]);
say('predis exec', $p->transaction(function ($t) {
    $t->incr('a');
    $t->get('a');
}));
say('predis pipeline', $p->pipeline(function ($t) {
    $t->incr('a');
    $t->hset('h', 'f', 'v');
    $t->hgetall('h');
}));

$r->flushAll();
foreach (['phpredis', 'predis'] as $client) {
    $app = new Illuminate\Container\Container();
    $redis = new Illuminate\Redis\RedisManager($app, $client, ['default' => ['host' => $host, 'port' => $port, 'database' => 0]]);
    $queue = new Illuminate\Queue\RedisQueue($redis, 'mails', null, 60, 1);
    $queue->setContainer($app);
    $queue->push('Mail@send', ['to' => 'ann']);
    $queue->later(-1, 'Mail@send', ['to' => 'bob']); // was due a second ago
    $queue->later(1000, 'Mail@send', ['to' => 'eve']);
    say('queued', $queue->size());
    while (($job = $queue->pop()) !== null) {
        say('job', [$job->payload()['data'], $job->attempts()]);
        if ($job->attempts() < 2) {
            $job->release(-1);
        } else {
            $job->delete();
        }
        if ($queue->size() === 1) {
            break; // eve's
        }
    }
    say('left', $queue->size());
    say('cleared', $queue->clear('mails'));

    $connection = $redis->connection();
    $throttle = new Illuminate\Redis\Limiters\DurationLimiter($connection, "throttle-$client", 2, 600);
    say('throttle', [$throttle->acquire(), $throttle->acquire(), $throttle->acquire(), $throttle->remaining]);
    $funnel = fn ($inner) => $connection->funnel("funnel-$client")->limit(2)->block(0)->then($inner, fn () => 'full');
    say('funnel', [$funnel(fn () => $funnel(fn () => $funnel(fn () => 'third'))), $funnel(fn () => 'free again')]);
}
