<?php
// Installs Debian's WordPress on a MySQL server, runs typical site operations, and prints the results.
// WORDPRESS is the folder that the package was unpacked in. Arguments: a socket; or an address, database, user and password.
error_reporting(E_ALL & ~E_DEPRECATED);
$_SERVER += ['HTTP_HOST' => 'blog.test', 'SERVER_PROTOCOL' => 'HTTP/1.1', 'REQUEST_METHOD' => 'GET', 'REQUEST_URI' => '/'];
if ($argc == 2) {
    (new mysqli(null, 'root', '', '', 0, $argv[1]))->query('CREATE DATABASE wp CHARACTER SET utf8');
}
array_map('define', ['DB_HOST', 'DB_NAME', 'DB_USER', 'DB_PASSWORD'], $argc == 2 ? ["localhost:$argv[1]", 'wp', 'root', ''] : array_slice($argv, 1));
define('WP_INSTALLING', true);
function wp_new_blog_notification() {}
function wp_mail() { return true; }
define('ABSPATH', getenv('WORDPRESS') . '/usr/share/wordpress/');
define('WP_CONTENT_DIR', getenv('WORDPRESS') . '/var/lib/wordpress/wp-content');
const DB_CHARSET = 'utf8', DB_COLLATE = '', SAVEQUERIES = true, WP_DEBUG = true, DISABLE_WP_CRON = true, WP_HTTP_BLOCK_EXTERNAL = true;
foreach (['AUTH', 'SECURE_AUTH', 'LOGGED_IN', 'NONCE'] as $name) {
    define($name . '_KEY', $name);
    define($name . '_SALT', $name);
}
$table_prefix = 'wp_';
require ABSPATH . 'wp-settings.php';
require ABSPATH . 'wp-admin/includes/upgrade.php';
function show($title, ...$things) {
    echo $title, ': ', json_encode($things, JSON_UNESCAPED_UNICODE | JSON_PARTIAL_OUTPUT_ON_ERROR), "\n";
}
$installed = wp_install('A blog', 'admin', 'a@blog.test', true, '', 'secret');
show('installed', $installed['user_id'], $wpdb->last_error);
foreach ($wpdb->get_col('SHOW TABLES') as $table) {
    show($table, preg_replace('/AUTO_INCREMENT=\d+ /', '', $wpdb->get_row("SHOW CREATE TABLE $table", ARRAY_N)[1]), $wpdb->get_var("SELECT COUNT(*) FROM $table"));
}
show('schema is as it should be', dbDelta(wp_get_db_schema('all'), false));
wp_set_current_user(1);
$category = wp_insert_term('News ż', 'category', ['description' => "it's new"]);
for ($i = 1; $i <= 12; $i++) {
    // Give the most used terms different counts, because the order of ties is not deterministic.
    $id = wp_insert_post(['post_title' => "Post $i with Żółw", 'post_content' => "Some text $i <b>'quoted' \\ %</b>", 'post_status' => $i % 4 ? 'publish' : 'draft', 'post_author' => 1,
        'post_date' => sprintf('2010-%02d-03 04:05:06', $i), 'post_category' => [$category['term_id'] ?? 1], 'tags_input' => ["tag$i", $i > 2 ? 'all' : 'first'], 'meta_input' => ['price' => $i * 1.5, 'color' => $i % 2 ? 'red' : 'blue']]);
    wp_insert_comment(['comment_post_ID' => $id, 'comment_content' => "Comment $i", 'comment_author' => "Author $i", 'comment_approved' => $i % 3 ? 1 : 0, 'comment_date' => '2010-01-01 00:00:00']);
}
$queries = [
    'page' => ['posts_per_page' => 5, 'paged' => 2], 'search' => ['s' => 'żółw text'], 'category' => ['category_name' => 'news-z'], 'tag' => ['tag' => 'all', 'orderby' => 'title', 'order' => 'ASC'],
    'meta' => ['meta_query' => ['relation' => 'OR', ['key' => 'price', 'value' => [3, 9], 'type' => 'DECIMAL(10,2)', 'compare' => 'BETWEEN'], ['key' => 'color', 'value' => 'blue']], 'orderby' => 'ID'],
    'by price' => ['meta_key' => 'price', 'orderby' => 'meta_value_num', 'order' => 'ASC'], 'month' => ['year' => 2010, 'monthnum' => 3], 'dates' => ['date_query' => [['after' => '2010-03-01', 'before' => ['year' => 2010, 'month' => 9], 'inclusive' => true]]],
    'taxes' => ['tax_query' => [['taxonomy' => 'post_tag', 'field' => 'slug', 'terms' => ['tag1', 'tag2', 'tag3'], 'operator' => 'IN'], ['taxonomy' => 'category', 'operator' => 'EXISTS']]],
    'not in' => ['tag__not_in' => [2, 3, 4], 'post_status' => 'any', 'orderby' => ['post_date' => 'ASC']], 'comments' => ['orderby' => ['comment_count' => 'DESC', 'ID' => 'ASC']], 'pages' => ['post_type' => 'page'],
];
foreach ($queries as $name => $query) {
    $q = new WP_Query($query);
    show($name, $q->found_posts, $q->max_num_pages, wp_list_pluck($q->posts, 'post_title'), $wpdb->last_error);
}
show('terms', wp_list_pluck(get_terms(['taxonomy' => ['post_tag', 'category'], 'orderby' => 'count', 'order' => 'DESC', 'number' => 2]), 'count', 'name'));
show('users', count_users(), wp_list_pluck(get_users(['search' => '*adm*', 'role' => 'administrator', 'orderby' => 'post_count']), 'user_login'));
show('comments', get_comment_count(), wp_list_pluck(get_comments(['status' => 'approve', 'number' => 4, 'search' => 'Comment 1', 'orderby' => 'comment_ID']), 'comment_author'), wp_count_posts());
show('archives', wp_get_archives(['echo' => 0, 'show_post_count' => true]));
update_option('blogdescription', "It's \"quoted\" żółw"); set_transient('t', [1, 2], 60); delete_expired_transients(true);
show('options', get_option('blogdescription'), get_transient('t'), count(wp_load_alloptions(true)));
wp_update_post(['ID' => 4, 'post_title' => 'Changed']); wp_delete_post(5, true); wp_trash_post(6);
show('left', $wpdb->get_results('SELECT post_status, post_type, COUNT(*) AS n, MAX(ID) AS last FROM ' . $wpdb->posts . ' GROUP BY post_status, post_type ORDER BY 1, 2', ARRAY_A), $wpdb->get_results("SELECT p.ID, m.meta_value FROM $wpdb->posts p LEFT JOIN $wpdb->postmeta m ON p.ID = m.post_id AND m.meta_key = 'price' WHERE p.post_type = 'post' ORDER BY p.ID", ARRAY_N));
show('queries', count(array_filter($wpdb->queries, fn($q) => str_starts_with($q[0], 'SELECT'))) > 100, $EZSQL_ERROR ?? []);
