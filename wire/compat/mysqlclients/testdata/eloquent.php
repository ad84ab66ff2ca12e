<?php
// Creates and uses a MySQL schema with Eloquent (Laravel) over a Unix socket, and prints the results.
error_reporting(E_ALL & ~E_DEPRECATED);
require '/usr/share/php/Illuminate/Database/autoload.php';
require '/usr/share/php/Illuminate/Events/autoload.php';
require '/usr/share/php/Illuminate/Pagination/autoload.php';

use Illuminate\Database\Capsule\Manager as DB;
use Illuminate\Database\Eloquent\Model;
use Illuminate\Database\Schema\Blueprint;

function show($title, ...$things) {
    echo $title, ': ', json_encode($things, JSON_UNESCAPED_UNICODE | JSON_PARTIAL_OUTPUT_ON_ERROR), "\n";
}

function failing($title, $work) {
    try {
        $work();
        show($title, 'no error');
    } catch (Exception $e) {
        show($title, get_class($e), $e->getMessage());
    }
}

$options = ['driver' => 'mysql', 'unix_socket' => $argv[1], 'username' => 'root', 'password' => '', 'charset' => 'utf8', 'collation' => 'utf8_unicode_ci', 'modes' => ['STRICT_TRANS_TABLES', 'NO_ZERO_IN_DATE', 'NO_ZERO_DATE', 'ERROR_FOR_DIVISION_BY_ZERO', 'NO_ENGINE_SUBSTITUTION'], 'engine' => 'InnoDB'];
$db = new DB;
$db->addConnection(['database' => 'mysql'] + $options, 'start');
$db->addConnection(['database' => 'laravel'] + $options);
$db->setAsGlobal();
$db->bootEloquent();
DB::connection('start')->statement('DROP DATABASE IF EXISTS laravel');
DB::connection('start')->statement('CREATE DATABASE laravel CHARACTER SET utf8');
$schema = DB::schema();
$schema->create('authors', function (Blueprint $t) {
    $t->id();
    $t->string('name', 100)->unique();
    $t->decimal('rate', 8, 2)->nullable();
    $t->boolean('active')->default(true);
    $t->enum('kind', ['a', 'b'])->default('b');
    $t->nullableMorphs('owner', 'owner');
    $t->rememberToken();
    $t->softDeletes();
    $t->timestamps();
});
$schema->create('books', function (Blueprint $t) {
    $t->increments('id');
    $t->foreignId('author_id')->constrained()->onDelete('cascade');
    $t->string('title', 80)->default('none')->index()->comment("what it's called");
    $t->unsignedInteger('pages')->nullable();
    $t->text('body')->nullable();
    $t->binary('cover')->nullable();
    $t->date('printed')->nullable();
    $t->time('at')->nullable();
    $t->year('y')->nullable();
    $t->double('weight')->nullable();
    $t->uuid('key')->nullable();
    $t->ipAddress('from')->nullable();
    $t->timestamp('seen')->useCurrent();
    $t->timestamps();
});
$schema->create('tags', function (Blueprint $t) { $t->smallIncrements('id'); $t->char('name', 4); });
$schema->create('book_tag', function (Blueprint $t) {
    $t->unsignedInteger('book_id'); $t->unsignedSmallInteger('tag_id'); $t->integer('weight')->default(1);
    $t->primary(['book_id', 'tag_id']);
    $t->foreign('book_id')->references('id')->on('books')->onDelete('cascade')->onUpdate('restrict');
});
$schema->table('books', function (Blueprint $t) {
    $t->bigInteger('sold')->default(0)->after('title');
    $t->index(['title', 'printed'], 'title_printed');
    $t->dropColumn('from');
});
DB::statement('ALTER TABLE books CHANGE weight mass DOUBLE NULL');
$schema->rename('tags', 'labels');
$schema->rename('labels', 'tags');
foreach (['authors', 'books', 'book_tag'] as $table) {
    show('made', DB::select("SHOW CREATE TABLE $table"), $schema->getColumnListing($table), $schema->hasTable($table), $schema->hasColumn($table, 'sold'));
}

class Author extends Model {
    use Illuminate\Database\Eloquent\SoftDeletes;
    protected $guarded = [];
    protected $casts = ['active' => 'boolean', 'rate' => 'decimal:2'];
    public function books() { return $this->hasMany(Book::class); }
    public function newest() { return $this->hasOne(Book::class)->latestOfMany('printed'); }
}
class Tag extends Model { protected $guarded = []; public $timestamps = false; }
class Book extends Model {
    protected $guarded = [];
    public function author() { return $this->belongsTo(Author::class); }
    public function tags() { return $this->belongsToMany(Tag::class)->withPivot('weight'); }
}
Illuminate\Support\Carbon::setTestNow('2001-02-03 04:05:06');
$ann = Author::create(['name' => 'Ann Ö', 'rate' => 12.5]);
$bob = Author::create(['name' => "Bob's ? :x", 'active' => false, 'kind' => 'a']);
$tags = collect(['red', 'blue'])->map(fn ($n) => Tag::create(['name' => $n]));
foreach (range(0, 5) as $i) {
    $b = ($i % 2 ? $bob : $ann)->books()->create(['title' => "t$i", 'sold' => $i * 10, 'pages' => $i ?: null, 'printed' => "2001-0" . ($i + 1) . '-03', 'at' => '01:02:03', 'y' => 1990 + $i,
        'mass' => $i / 3, 'cover' => "\x00'\\", 'body' => str_repeat('long ', $i), 'seen' => '2001-02-03 04:05:06']);
    $b->tags()->attach($tags->take(1 + $i % 2)->pluck('id'), ['weight' => $i]);
}
show('rows', Book::orderBy('id')->get()->makeHidden('cover')->toArray());
show('with', Author::with('books.tags', 'newest')->withCount('books')->withSum('books', 'sold')->withMax('books', 'printed')->orderBy('id')->get()->map(fn ($a) => [$a->name, $a->books_count, $a->books_sum_sold, $a->books_max_printed, $a->newest->title, $a->books->pluck('tags.*.name')]));
show('where', Book::where('title', 'like', 'T%')->whereIn('sold', [10, 20, 30])->whereHas('author', fn ($q) => $q->where('name', 'ann ö'))->pluck('title'),
    Book::whereYear('printed', 2001)->whereMonth('printed', '>', 3)->whereTime('at', '=', '01:02:03')->whereNotNull('pages')->orWhereBetween('sold', [0, 5])->orderByDesc('id')->pluck('id'),
    Book::whereColumn('pages', '<', 'sold')->doesntHave('tags', 'and', fn ($q) => $q->where('name', 'blue'))->count());
show('sums', Book::sum('sold'), Book::avg('mass'), Book::max('title'), Book::distinct()->count('author_id'), Book::groupBy('author_id')->selectRaw('author_id, count(*) n, sum(sold) s')->having('n', '>', 1)->orderBy('author_id')->get()->toArray());
show('page', Book::orderBy('id')->paginate(2, ['id', 'title'], 'page', 2)->toArray()['data'], Book::orderBy('id')->simplePaginate(4)->count());
show('joined', DB::table('books as b')->join('authors as a', 'a.id', '=', 'b.author_id')->leftJoin('book_tag as t', fn ($j) => $j->on('t.book_id', '=', 'b.id')->where('t.weight', '>', 3))->select('b.title', 'a.name', 't.tag_id')->orderBy('b.id')->orderBy('t.tag_id')->get());
show('union', DB::table('books')->select('title')->where('id', '<', 3)->union(DB::table('authors')->select('name'))->orderBy('title')->get());
show('sub', DB::table(DB::table('books')->selectRaw('author_id, max(sold) m')->groupBy('author_id'), 'x')->orderBy('author_id')->get(), Author::addSelect(['last' => Book::select('title')->whereColumn('author_id', 'authors.id')->latest('id')->limit(1)])->orderBy('id')->pluck('last'));
show('changed', Book::where('sold', '>', 20)->increment('sold', 1, ['pages' => 7]), Book::where('id', 1)->update(['sold' => 0]), DB::table('books')->where('id', 1)->updateOrInsert(['id' => 1], ['sold' => 5]));
show('upsert', Author::upsert([['id' => 1, 'name' => 'Anna'], ['id' => 9, 'name' => 'Cy']], ['id'], ['name']), DB::table('authors')->insertOrIgnore([['name' => 'Cy'], ['name' => 'Di']]), Author::firstOrCreate(['name' => 'CY'])->id, Author::updateOrCreate(['name' => 'Ed'], ['rate' => 1])->wasRecentlyCreated);
show('id', DB::table('tags')->insertGetId(['name' => 'new']));
failing('duplicate', fn () => Author::create(['name' => 'Cy']));
failing('no parent', fn () => Book::create(['author_id' => 99]));
failing('too long', fn () => Tag::create(['name' => 'too long']));
failing('null', fn () => DB::table('authors')->insert(['name' => null]));
failing('bad date', fn () => DB::table('books')->where('id', 1)->update(['printed' => '2001-02-31']));
failing('no table', fn () => DB::table('nosuch')->get());
failing('group', fn () => DB::table('books')->selectRaw('title, count(*)')->get());
try {
    DB::transaction(function () use ($bob) {
        show('locked', Author::lockForUpdate()->find($bob->id)->name, Author::sharedLock()->count());
        DB::transaction(fn () => Author::where('id', 9)->forceDelete());
        throw new Exception('back');
    });
} catch (Exception $e) {
    show('kept', Author::whereKey(9)->exists());
}
$bob->delete();
show('soft', Author::count(), Author::withTrashed()->count(), Author::onlyTrashed()->first()->name);
$ids = [];
Book::orderBy('id')->chunkById(2, function ($part) use (&$ids) { $ids[] = $part->pluck('id'); });
foreach (Book::cursor() as $b) { $ids[] = $b->id; }
show('chunks', $ids, DB::select('select @@sql_mode m, @@session.time_zone z'));
$ann->forceDelete();
show('left', Book::count(), DB::table('book_tag')->count());
show('tables', $schema->getAllTables());
Book::query()->delete();
DB::table('book_tag')->truncate();
show('empty', DB::table('book_tag')->count());
$schema->disableForeignKeyConstraints();
$schema->dropAllTables();
show('dropped', $schema->getAllTables());
DB::statement('DROP DATABASE laravel');
