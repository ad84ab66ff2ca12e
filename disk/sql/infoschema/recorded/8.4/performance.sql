CREATE TABLE `global_status` (
  `VARIABLE_NAME` varchar(64) NOT NULL,
  `VARIABLE_VALUE` varchar(1024)
) ENGINE=MyISAM;
CREATE TABLE `global_variables` (
  `VARIABLE_NAME` varchar(64) NOT NULL,
  `VARIABLE_VALUE` varchar(1024)
) ENGINE=MyISAM;
CREATE TABLE `metadata_locks` (
  `OBJECT_TYPE` varchar(64) NOT NULL,
  `OBJECT_SCHEMA` varchar(64),
  `OBJECT_NAME` varchar(64),
  `LOCK_TYPE` varchar(32) NOT NULL,
  `LOCK_STATUS` varchar(32) NOT NULL,
  `OWNER_THREAD_ID` bigint unsigned
) ENGINE=MyISAM;
CREATE TABLE `persisted_variables` (
  `VARIABLE_NAME` varchar(64) NOT NULL,
  `VARIABLE_VALUE` varchar(1024)
) ENGINE=MyISAM;
CREATE TABLE `processlist` (
  `ID` bigint unsigned NOT NULL,
  `USER` varchar(32),
  `HOST` varchar(261),
  `DB` varchar(64),
  `COMMAND` varchar(16),
  `TIME` bigint,
  `STATE` varchar(64),
  `INFO` longtext,
  `EXECUTION_ENGINE` enum('PRIMARY','SECONDARY')
) ENGINE=MyISAM;
CREATE TABLE `session_status` (
  `VARIABLE_NAME` varchar(64) NOT NULL,
  `VARIABLE_VALUE` varchar(1024)
) ENGINE=MyISAM;
CREATE TABLE `session_variables` (
  `VARIABLE_NAME` varchar(64) NOT NULL,
  `VARIABLE_VALUE` varchar(1024)
) ENGINE=MyISAM;
CREATE TABLE `setup_instruments` (
  `NAME` varchar(128) NOT NULL,
  `ENABLED` enum('YES','NO') NOT NULL,
  `TIMED` enum('YES','NO')
) ENGINE=MyISAM;
CREATE TABLE `threads` (
  `THREAD_ID` bigint unsigned NOT NULL,
  `PROCESSLIST_ID` bigint unsigned,
  `PROCESSLIST_USER` varchar(32),
  `PROCESSLIST_HOST` varchar(255),
  `PROCESSLIST_DB` varchar(64),
  `PROCESSLIST_COMMAND` varchar(16),
  `PROCESSLIST_TIME` bigint,
  `PROCESSLIST_STATE` varchar(64),
  `PROCESSLIST_INFO` longtext
) ENGINE=MyISAM;
CREATE TABLE `user_variables_by_thread` (
  `THREAD_ID` bigint unsigned NOT NULL,
  `VARIABLE_NAME` varchar(64) NOT NULL,
  `VARIABLE_VALUE` longblob
) ENGINE=MyISAM;
