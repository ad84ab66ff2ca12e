<?php
// Creates and uses a MySQL schema with Doctrine (Symfony) over a Unix socket, and prints the results.
error_reporting(E_ALL & ~E_DEPRECATED & ~E_USER_DEPRECATED);
require '/usr/share/php/Doctrine/ORM/autoload.php';

use Doctrine\Common\Collections\ArrayCollection;
use Doctrine\DBAL\DriverManager;
use Doctrine\DBAL\LockMode;
use Doctrine\ORM\EntityManager;
use Doctrine\ORM\Mapping as ORM;
use Doctrine\ORM\ORMSetup;
use Doctrine\ORM\Tools\Pagination\Paginator;
use Doctrine\ORM\Tools\SchemaTool;

function show($title, ...$things) { echo $title, ': ', json_encode($things, JSON_UNESCAPED_UNICODE | JSON_PARTIAL_OUTPUT_ON_ERROR), "\n"; }
function failing($title, $work) {
    try { $work(); show($title, 'no error'); } catch (Exception $e) { show($title, get_class($e), $e->getMessage()); }
}

#[ORM\Entity, ORM\Table(name: 'person', options: ['comment' => "who's who"]), ORM\InheritanceType('JOINED'), ORM\DiscriminatorColumn('kind', 'string', 10), ORM\DiscriminatorMap(['p' => Person::class, 'a' => Author::class])]
class Person {
    #[ORM\Id, ORM\GeneratedValue, ORM\Column] public int $id;
    #[ORM\Column(length: 50, unique: true)] public string $name;
    #[ORM\Version, ORM\Column(type: 'integer')] public int $version = 1;
}
#[ORM\Entity]
class Author extends Person {
    #[ORM\Column(type: 'decimal', precision: 8, scale: 2, nullable: true)] public ?string $rate = null;
    #[ORM\OneToMany(mappedBy: 'author', targetEntity: Book::class, cascade: ['persist', 'remove']), ORM\OrderBy(['id' => 'ASC'])] public $books;
    public function __construct($name) { $this->name = $name; $this->books = new ArrayCollection; }
}
#[ORM\Entity, ORM\Index(name: 'title_sold', columns: ['title', 'sold']), ORM\UniqueConstraint(name: 'one', columns: ['author_id', 'title'])]
class Book {
    #[ORM\Id, ORM\GeneratedValue, ORM\Column] public int $id;
    #[ORM\ManyToOne(inversedBy: 'books'), ORM\JoinColumn(nullable: false, onDelete: 'CASCADE')] public Author $author;
    #[ORM\ManyToMany(targetEntity: Person::class)] public $readers;
    #[ORM\Column(length: 80, options: ['default' => 'none'])] public string $title;
    #[ORM\Column(type: 'bigint', options: ['unsigned' => true])] public $sold = 0;
    #[ORM\Column] public bool $hard = false;
    #[ORM\Column(nullable: true)] public ?float $weight = null;
    #[ORM\Column(type: 'text', nullable: true)] public ?string $body = null;
    #[ORM\Column(type: 'blob', nullable: true)] public $cover = null;
    #[ORM\Column(type: 'date', nullable: true)] public $printed = null;
    #[ORM\Column(type: 'datetime_immutable', nullable: true)] public $seen = null;
    #[ORM\Column(type: 'time', nullable: true)] public $at = null;
    #[ORM\Column(type: 'simple_array', nullable: true)] public $tags = null;
    #[ORM\Column(type: 'guid', nullable: true)] public $code = null;
    #[ORM\Column(type: 'smallint', nullable: true)] public ?int $pages = null;
}

$options = ['driver' => 'pdo_mysql', 'unix_socket' => $argv[1], 'user' => 'root', 'charset' => 'utf8'];
$start = DriverManager::getConnection($options);
$start->executeStatement('DROP DATABASE IF EXISTS doctrine');
$start->createSchemaManager()->createDatabase('doctrine');
$db = DriverManager::getConnection($options + ['dbname' => 'doctrine', 'defaultTableOptions' => ['charset' => 'utf8', 'collate' => 'utf8_unicode_ci']]);
$em = new EntityManager($db, ORMSetup::createAttributeMetadataConfiguration([__DIR__], true));
$classes = array_map(fn ($c) => $em->getClassMetadata($c), [Person::class, Author::class, Book::class]);
$tool = new SchemaTool($em);
show('sql', $tool->getCreateSchemaSql($classes));
$tool->createSchema($classes);
show('update', $tool->getUpdateSchemaSql($classes, true));
$db->executeStatement('ALTER TABLE Book DROP COLUMN pages, ADD x INT, DROP INDEX title_sold');
show('again', $update = $tool->getUpdateSchemaSql($classes, false));
foreach ($update as $sql) $db->executeStatement($sql);
show('update', $tool->getUpdateSchemaSql($classes, true));
$manager = $db->createSchemaManager();
$sorted = function ($all) { usort($all, fn ($a, $b) => strcmp($a->getName(), $b->getName())); return $all; }; // the order is not deterministic
foreach ($manager->listTables() as $t) {
    show('table', $t->getName(), array_map(fn ($c) => [get_class($c->getType())] + array_diff_key($c->toArray(), ['type' => 0]), array_values($t->getColumns())), array_map(fn ($i) => [$i->getName(), $i->getColumns(), $i->isUnique()], $sorted($t->getIndexes())),
        array_map(fn ($f) => [$f->getName(), $f->getLocalColumns(), $f->getForeignTableName(), $f->getOptions()], $sorted($t->getForeignKeys())), $t->getOptions());
}
$ann = new Author('Ann Ö'); $bob = new Author("Bob's"); $cy = new Person; $cy->name = 'Cy';
for ($i = 0; $i < 6; $i++) {
    $b = new Book; $b->author = $i % 2 ? $bob : $ann; $b->title = "t$i"; $b->sold = $i * 10; $b->hard = $i > 2; $b->weight = $i / 3; $b->body = str_repeat('long ', $i); $b->cover = "\0'\\";
    $b->printed = new DateTime("2001-0" . ($i + 1) . '-03'); $b->seen = new DateTimeImmutable('2001-02-03 04:05:06'); $b->at = new DateTime('01:02:03'); $b->tags = ['a', 'b']; $b->pages = $i; $b->readers = new ArrayCollection([$cy, $bob]);
    $b->author->books->add($b);
}
$ann->rate = '12.50';
foreach ([$ann, $bob, $cy] as $p) $em->persist($p);
$em->flush(); $em->clear();
$q = fn ($dql, $p = []) => $em->createQuery($dql)->setParameters($p)->getArrayResult();
show('rows', $db->fetchAllAssociative('SELECT id, title, sold, hard, weight, printed, seen, at, tags, pages FROM Book'), $q('SELECT p FROM Person p ORDER BY p.id'));
show('joined', $q('SELECT a.name, COUNT(b) n, SUM(b.sold) s, MAX(b.printed) m, AVG(b.weight) w FROM Author a LEFT JOIN a.books b WITH b.sold > ?0 GROUP BY a HAVING COUNT(b) > 0 ORDER BY a.id', [5]));
show('where', $q("SELECT b.title, CONCAT(b.title, '-', a.name) c, LENGTH(b.body) l, SUBSTRING(b.title, 2, 1) s, UPPER(b.title) u, CASE WHEN b.sold > 20 THEN 'many' ELSE 'few' END k, b.sold / 7 d, MOD(b.sold, 7) r, DATE_ADD(b.printed, 1, 'month') e, DATE_DIFF(b.printed, b.seen) f FROM Book b JOIN b.author a WHERE b.title LIKE ?0 AND b.sold BETWEEN 5 AND 45 AND (b.hard = true OR b.id IN (2, 3)) ORDER BY b.id", ['T%']));
show('nested', $q('SELECT a.name FROM Author a WHERE EXISTS (SELECT b FROM Book b WHERE b.author = a AND b.sold > 45) OR a.id NOT IN (SELECT IDENTITY(c.author) FROM Book c)'), $q('SELECT b.title FROM Book b WHERE b.sold = (SELECT MAX(c.sold) FROM Book c WHERE c.author = b.author) ORDER BY b.id'), $q('SELECT b.title FROM Book b WHERE :p MEMBER OF b.readers AND SIZE(b.readers) = 2 ORDER BY b.id', ['p' => $cy->id]));
$page = new Paginator($em->createQuery('SELECT b, r FROM Book b JOIN b.readers r ORDER BY b.sold DESC')->setFirstResult(2)->setMaxResults(2));
show('page', count($page), array_map(fn ($b) => [$b->title, count($b->readers)], iterator_to_array($page)));
show('changed', $em->createQuery('UPDATE Book b SET b.sold = b.sold + 1 WHERE b.sold > 20')->execute(), $em->createQuery("UPDATE Author a SET a.rate = 3 WHERE a.name = 'x'")->execute(), $em->createQuery('DELETE Book b WHERE b.id = 1')->execute());
$db->beginTransaction();
$a = $em->find(Author::class, $ann->id, LockMode::PESSIMISTIC_WRITE); $a->rate = '7'; $em->flush(); $em->lock($a, LockMode::PESSIMISTIC_READ);
$db->rollBack(); $em->clear();
show('kept', $em->find(Author::class, $ann->id)->rate, $em->find(Author::class, $ann->id)->version);
failing('version', function () { global $em, $ann; $em->find(Author::class, $ann->id, LockMode::OPTIMISTIC, 9); });
failing('duplicate', fn () => $db->insert('person', ['name' => 'cy', 'kind' => 'p', 'version' => 1]));
failing('no parent', fn () => $db->insert('Book', ['author_id' => 99, 'title' => 'x', 'sold' => 1, 'hard' => 0]));
failing('null', fn () => $db->insert('person', ['name' => null, 'kind' => 'p']));
failing('no table', fn () => $db->fetchOne('SELECT 1 FROM nosuch'));
failing('no column', fn () => $db->fetchOne('SELECT nosuch FROM Book'));
failing('syntax', fn () => $db->fetchOne('SELEC 1'));
failing('exists', fn () => $db->executeStatement('CREATE TABLE Book (a INT)'));
$em->remove($em->find(Author::class, $bob->id)); $em->flush();
show('left', $db->fetchOne('SELECT COUNT(*) FROM Book'), $db->fetchOne('SELECT COUNT(*) FROM book_person'), $db->lastInsertId());
$db->executeStatement('DROP TABLE IF EXISTS s'); $db->executeStatement('CREATE TABLE s (a INT, b VARCHAR(9))');
$s = $db->prepare('INSERT INTO s VALUES (:a, :b)'); foreach ([[1, 'x'], [null, "ö'"], [3, null]] as [$x, $y]) $s->executeStatement(['a' => $x, 'b' => $y]);
show('typed', $db->fetchAllNumeric('SELECT * FROM s WHERE a IN (?) OR a IS NULL', [[1, 3]], [Doctrine\DBAL\Connection::PARAM_INT_ARRAY]), $db->createQueryBuilder()->select('b', 'COUNT(*)')->from('s')->groupBy('b')->orderBy('b', 'DESC')->setMaxResults(2)->fetchAllKeyValue());
$tool->dropSchema($classes);
show('dropped', $manager->listTableNames());
