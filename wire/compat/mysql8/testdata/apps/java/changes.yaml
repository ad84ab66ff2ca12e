databaseChangeLog:
- changeSet: {id: tables, author: a, preConditions: [not: [tableExists: {tableName: person}]], changes: [
    createTable: {tableName: person, remarks: people, columns: [
      column: {name: id, type: bigint, autoIncrement: true, startWith: 10, constraints: {primaryKey: true}},
      column: {name: first, type: nvarchar(20)}, column: {name: last, type: varchar(20)}, column: {name: city, type: varchar(30)},
      column: {name: active, type: boolean, defaultValueBoolean: true}, column: {name: pay, type: currency}, column: {name: code, type: uuid},
      column: {name: made, type: timestamp, defaultValueComputed: CURRENT_TIMESTAMP}, column: {name: seen, type: datetime(6)}, column: {name: story, type: clob}]},
    insert: {tableName: person, columns: [column: {name: first, value: Zoë}, column: {name: last, value: Li}, column: {name: city, value: Łódź}]},
    insert: {tableName: person, columns: [column: {name: first, value: Al}, column: {name: seen, valueDate: "2020-02-29T10:00:00.5"}]}]}
- changeSet: {id: refactor, author: a, changes: [
    addNotNullConstraint: {tableName: person, columnName: last, columnDataType: varchar(20), defaultNullValue: unknown},
    mergeColumns: {tableName: person, column1Name: first, joinString: " ", column2Name: last, finalColumnName: name, finalColumnType: varchar(50)},
    addLookupTable: {existingTableName: person, existingColumnName: city, newTableName: city, newColumnName: name, newColumnDataType: varchar(30), constraintName: lives},
    modifyDataType: {tableName: person, columnName: pay, newDataType: "decimal(9,2)"}]}
- changeSet: {id: tag, author: a, changes: [tagDatabase: {tag: one}]}
- changeSet: {id: reversible, author: a, preConditions: [foreignKeyConstraintExists: {foreignKeyName: lives, foreignKeyTableName: person}], changes: [
    renameColumn: {tableName: person, oldColumnName: story, newColumnName: life, columnDataType: clob},
    addDefaultValue: {tableName: person, columnName: pay, defaultValueNumeric: 1.5},
    addUniqueConstraint: {tableName: person, columnNames: "name, city", constraintName: once},
    createIndex: {tableName: person, indexName: recent, columns: [column: {name: seen, descending: true}]},
    renameTable: {oldTableName: city, newTableName: town},
    createView: {viewName: sizes, selectQuery: "SELECT city, COUNT(*) n FROM person WHERE active GROUP BY city"}]}
