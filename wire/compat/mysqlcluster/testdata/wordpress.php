<?php
// The configuration and front controller of a WordPress site, for PHP's web server. POST creates a post and GET lists
// them, through WordPress's REST interface. On the command line it installs the site.
// WORDPRESS is the folder of the unpacked package, and DATABASE the address of the cluster.
error_reporting(E_ALL & ~E_DEPRECATED);
$_SERVER += ['HTTP_HOST' => 'blog.test', 'SERVER_PROTOCOL' => 'HTTP/1.1', 'REQUEST_METHOD' => 'GET', 'REQUEST_URI' => '/'];
define('WP_INSTALLING', PHP_SAPI == 'cli');
function wp_new_blog_notification() {}
function wp_mail() { return true; }
define('ABSPATH', getenv('WORDPRESS') . '/usr/share/wordpress/');
define('WP_CONTENT_DIR', getenv('WORDPRESS') . '/var/lib/wordpress/wp-content');
define('DB_HOST', getenv('DATABASE'));
const DB_NAME = 'tenant_site', DB_USER = 'site', DB_PASSWORD = 'secret', DB_CHARSET = 'utf8', DB_COLLATE = '', DISABLE_WP_CRON = true, WP_HTTP_BLOCK_EXTERNAL = true;
$table_prefix = 'wp_';
require ABSPATH . 'wp-settings.php';
if (WP_INSTALLING) {
    require ABSPATH . 'wp-admin/includes/upgrade.php';
    wp_install('A blog', 'admin', 'a@blog.test', true, '', 'secret');
    exit($wpdb->last_error);
}
wp_set_current_user(1);
add_filter('rest_authentication_errors', '__return_true');
$_GET['rest_route'] = '/wp/v2/posts';
wp();
