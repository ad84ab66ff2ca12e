package appliance

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/appliance/access"
	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/wire/mysql"
)

const (
	// queryLogins asks a node for the login requirements (access.Door) of the cluster's MySQL.
	queryLogins = "mysql-logins"
	// loginsEvery is how often a node without a replica of the home shard sends queryLogins.
	loginsEvery = time.Second
)

// mysqlLogins is MySQL's part of the type `logins`.
type mysqlLogins struct {
	mysql            atomic.Pointer[mysqld.Service] // nil: MySQL is not served yet
	ofCluster        atomic.Pointer[access.Door]    // as reported by another node; nil until the first report
	strangerHadMySQL atomic.Bool                    // see noteOpenLogin
	stopAsking       func()                         // nil: askForLogins does not run
}

// mysqlDoor describes the logins of MySQL. If they are unknown, it assumes that MySQL is open.
func (l *mysqlLogins) mysqlDoor() access.Door {
	server := l.mysql.Load()
	if server == nil {
		return access.Door{Open: true} // MySQL's init file may still be running
	}
	door, known := access.Door{}, false
	if door.Login, door.Open, known = server.Logins(); !known {
		door = access.Door{Login: true, Open: true}
		if reported := l.ofCluster.Load(); reported != nil {
			door = *reported
		}
	}
	door.Open = door.Open || l.strangerHadMySQL.Load()
	return door
}

// noteOpenLogin is called for each login without credentials. If an untrusted user can administer MySQL while another
// port requires a login, MySQL counts as open until the next start, even if passwords are set later. Logins by root or
// the node's own user do not have this effect.
func (n *Node) noteOpenLogin(from mysql.Socket) {
	if n.logins.strangerHadMySQL.Load() || n.doors().Check(access.MySQL, access.Node) == nil {
		return
	}
	uid, err := 0, error(nil)
	if from.LocalAddr().Network() == "unix" {
		uid = from.PeerUser()
	} else {
		uid, err = access.PeerUser(from.RemoteAddr(), from.LocalAddr())
	}
	if err != nil || uid != 0 && uid != os.Geteuid() {
		n.logins.strangerHadMySQL.Store(true)
	}
}

// answerLogins answers queryLogins.
func (n *Node) answerLogins([]byte) ([]byte, error) {
	if server := n.logins.mysql.Load(); server != nil && n.shards.Serves() {
		if login, open, known := server.Logins(); known {
			return json.Marshal(access.Door{Login: login, Open: open})
		}
	}
	return nil, errors.New("this node has no replica of the home shard")
}

// askForLogins keeps ofCluster current while the node has no copy of the accounts, until stopAsking is called.
func (n *Node) askForLogins() {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	n.logins.stopAsking = func() {
		cancel()
		<-ended
	}
	go func() {
		defer close(ended)
		for tick := time.NewTicker(loginsEvery); ; {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			if _, _, known := n.logins.mysql.Load().Logins(); known {
				n.logins.ofCluster.Store(nil)
			} else {
				n.logins.ofCluster.Store(n.askMembersForLogins(ctx))
			}
		}
	}()
}

func (n *Node) askMembersForLogins(ctx context.Context) *access.Door {
	for _, m := range n.member.Living() {
		limited, cancel := context.WithTimeout(ctx, loginsEvery)
		reply, err := n.member.Query(limited, m.ID, queryLogins, nil)
		cancel()
		if door := new(access.Door); err == nil && json.Unmarshal(reply, door) == nil {
			return door
		}
	}
	return nil
}
