// Command gorm uses GORM's migrator, associations, clauses and locks, and prints the results.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"time"

	"gorm.io/driver/mysql"
	"gorm.io/gorm"
	"gorm.io/gorm/clause"
	"gorm.io/gorm/logger"
)

type Owner struct {
	ID   uint
	Name string `gorm:"size:20;uniqueIndex;comment:shown"`
	Pets []Pet  `gorm:"constraint:OnDelete:CASCADE"`
}

type Pet struct {
	gorm.Model
	OwnerID uint
	Age     int8     `gorm:"check:age >= 0;index:oldest,sort:desc"`
	Price   float64  `gorm:"precision:8;scale:2;default:1.5"`
	Tame    bool     `gorm:"default:true"`
	Story   string   `gorm:"index:,class:FULLTEXT"`
	Tricks  []string `gorm:"type:json;serializer:json"`
	Sitters []Owner  `gorm:"many2many:sitters"`
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func show(result *gorm.DB) {
	must(result.Error)
	must(json.NewEncoder(os.Stdout).Encode([]any{result.RowsAffected, result.Statement.Dest}))
}

func main() {
	db, err := gorm.Open(mysql.Open("app:secret@tcp(127.0.0.1:"+os.Getenv("PORT")+")/app?parseTime=true"),
		&gorm.Config{Logger: logger.Discard, NowFunc: func() time.Time { return time.Unix(1e9, 999_600_000) }})
	must(err)
	must(db.Callback().Raw().Register("print", func(db *gorm.DB) {
		if statement := db.Statement.SQL.String(); strings.HasPrefix(statement, "ALTER") {
			fmt.Println(statement)
		}
	}))
	for range 2 {
		must(db.AutoMigrate(&Owner{}, &Pet{}))
	}
	show(db.Create(&[]Owner{{Name: "Zoë 🐼", Pets: []Pet{{Age: 3, Story: "eats bamboo", Tricks: []string{"roll"}}, {Age: 5, Price: 2.345}}}, {Name: "Al", Pets: []Pet{{}}}}))
	show(db.Clauses(clause.OnConflict{UpdateAll: true}).Create(&[]Owner{{ID: 2, Name: "Bo"}, {ID: 3, Name: "Cy"}}))
	must(db.Model(&Pet{Model: gorm.Model{ID: 1}, OwnerID: 1}).Association("Sitters").Replace(&Owner{ID: 3}))
	show(db.Model(&Pet{}).Where("(id, age) IN ?", [][]any{{1, 3}, {2, 9}}).Update("price", gorm.Expr("price * ?", 1.1)))
	show(db.Delete(&Pet{}, 3))
	show(db.Preload("Pets.Sitters").Order("name").Limit(2).Offset(1).Find(&[]Owner{}))
	show(db.Table("pets").Select("owner_id, AVG(age) a, SUM(price) p, MAX(created_at) c").Group("owner_id").Having("COUNT(*) > ?", 1).Find(&[]map[string]any{}))
	show(db.Find(&[]Pet{}, "MATCH (story) AGAINST (?) AND ? MEMBER OF (tricks)", "bamboo", "roll"))
	must(db.Transaction(func(tx *gorm.DB) error {
		show(tx.Clauses(clause.Locking{Strength: "SHARE", Table: clause.Table{Name: clause.CurrentTable}}).First(&Owner{}))
		show(db.Clauses(clause.Locking{Strength: "UPDATE", Options: "SKIP LOCKED"}).First(&Owner{}))
		for _, row := range []any{&Owner{Name: "BO"}, &Owner{Name: strings.Repeat("x", 21)}, &Pet{OwnerID: 1, Age: -1}, &Pet{OwnerID: 9}} {
			fmt.Println(tx.Transaction(func(tx *gorm.DB) error { return tx.Create(row).Error }))
		}
		return nil
	}))
	m := db.Migrator()
	must(m.RenameColumn(&Pet{}, "story", "life"))
	must(m.RenameIndex(&Pet{}, "oldest", "by_age"))
	must(m.DropConstraint(&Pet{}, "chk_pets_age"))
	columns, err := m.ColumnTypes(&Pet{})
	must(err)
	indexes, err := m.GetIndexes(&Pet{})
	must(err)
	for _, column := range columns {
		must(json.NewEncoder(os.Stdout).Encode([]any{column, column.ScanType().String()}))
	}
	must(json.NewEncoder(os.Stdout).Encode(indexes))
}
