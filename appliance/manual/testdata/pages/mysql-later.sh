needs mysql

block 'panda_reported_version'
text >my.cnf
spawn panda serve --data panda-data --mysql --set mysql.config=my.cnf
await shows '^5\.7\.44' query 'SELECT VERSION()'
stop
