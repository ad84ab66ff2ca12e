CREATE TABLE `global_status` (
  `VARIABLE_NAME` varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL,
  `VARIABLE_VALUE` varchar(1024) COLLATE utf8mb4_0900_ai_ci
) ENGINE=MyISAM;
CREATE TABLE `global_variables` (
  `VARIABLE_NAME` varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL,
  `VARIABLE_VALUE` varchar(1024) COLLATE utf8mb4_0900_ai_ci
) ENGINE=MyISAM;
CREATE TABLE `metadata_locks` (
  `OBJECT_TYPE` varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL,
  `OBJECT_SCHEMA` varchar(64) COLLATE utf8mb4_0900_ai_ci,
  `OBJECT_NAME` varchar(64) COLLATE utf8mb4_0900_ai_ci,
  `LOCK_TYPE` varchar(32) COLLATE utf8mb4_0900_ai_ci NOT NULL,
  `LOCK_STATUS` varchar(32) COLLATE utf8mb4_0900_ai_ci NOT NULL,
  `OWNER_THREAD_ID` bigint unsigned
) ENGINE=MyISAM;
CREATE TABLE `persisted_variables` (
  `VARIABLE_NAME` varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL,
  `VARIABLE_VALUE` varchar(1024) COLLATE utf8mb4_0900_ai_ci
) ENGINE=MyISAM;
CREATE TABLE `processlist` (
  `ID` bigint unsigned NOT NULL,
  `USER` varchar(32) COLLATE utf8mb4_0900_ai_ci,
  `HOST` varchar(261) COLLATE ascii_general_ci,
  `DB` varchar(64) COLLATE utf8mb4_0900_ai_ci,
  `COMMAND` varchar(16) COLLATE utf8mb4_0900_ai_ci,
  `TIME` bigint,
  `STATE` varchar(64) COLLATE utf8mb4_0900_ai_ci,
  `INFO` longtext COLLATE utf8mb4_0900_ai_ci,
  `EXECUTION_ENGINE` enum('PRIMARY','SECONDARY') COLLATE utf8mb4_0900_ai_ci
) ENGINE=MyISAM;
CREATE TABLE `session_status` (
  `VARIABLE_NAME` varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL,
  `VARIABLE_VALUE` varchar(1024) COLLATE utf8mb4_0900_ai_ci
) ENGINE=MyISAM;
CREATE TABLE `session_variables` (
  `VARIABLE_NAME` varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL,
  `VARIABLE_VALUE` varchar(1024) COLLATE utf8mb4_0900_ai_ci
) ENGINE=MyISAM;
CREATE TABLE `setup_instruments` (
  `NAME` varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL,
  `ENABLED` enum('YES','NO') COLLATE utf8mb4_0900_ai_ci NOT NULL,
  `TIMED` enum('YES','NO') COLLATE utf8mb4_0900_ai_ci
) ENGINE=MyISAM;
CREATE TABLE `threads` (
  `THREAD_ID` bigint unsigned NOT NULL,
  `PROCESSLIST_ID` bigint unsigned,
  `PROCESSLIST_USER` varchar(32) COLLATE utf8mb4_0900_ai_ci,
  `PROCESSLIST_HOST` varchar(255) COLLATE ascii_general_ci,
  `PROCESSLIST_DB` varchar(64) COLLATE utf8mb4_0900_ai_ci,
  `PROCESSLIST_COMMAND` varchar(16) COLLATE utf8mb4_0900_ai_ci,
  `PROCESSLIST_TIME` bigint,
  `PROCESSLIST_STATE` varchar(64) COLLATE utf8mb4_0900_ai_ci,
  `PROCESSLIST_INFO` longtext COLLATE utf8mb4_0900_ai_ci
) ENGINE=MyISAM;
CREATE TABLE `user_variables_by_thread` (
  `THREAD_ID` bigint unsigned NOT NULL,
  `VARIABLE_NAME` varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL,
  `VARIABLE_VALUE` longblob
) ENGINE=MyISAM;
