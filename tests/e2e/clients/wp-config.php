<?php
// Takes the place of Debian's wp-config.php, which reads /etc/wordpress. wordpress.py sets the environment.
foreach (['DB_HOST', 'DB_NAME', 'DB_USER', 'DB_PASSWORD', 'WP_CONTENT_DIR'] as $name) {
    define($name, getenv($name));
}
define('DB_CHARSET', 'utf8mb4');
define('WP_HTTP_BLOCK_EXTERNAL', true);
define('DISABLE_WP_CRON', true);
define('AUTOMATIC_UPDATER_DISABLED', true);
$table_prefix = 'wp_';
require_once ABSPATH . 'wp-settings.php';
