CREATE TABLE `global_status` (
  `VARIABLE_NAME` varchar(64) NOT NULL,
  `VARIABLE_VALUE` varchar(1024)
) ENGINE=MyISAM;
CREATE TABLE `global_variables` (
  `VARIABLE_NAME` varchar(64) NOT NULL,
  `VARIABLE_VALUE` varchar(1024)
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
CREATE TABLE `user_variables_by_thread` (
  `THREAD_ID` bigint unsigned NOT NULL,
  `VARIABLE_NAME` varchar(64) NOT NULL,
  `VARIABLE_VALUE` longblob
) ENGINE=MyISAM;
