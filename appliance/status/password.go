package status

import (
	"fmt"
	"net/http"
	"net/netip"
	"os"

	"github.com/pandabeardb/panda/appliance/credentials"
)

// PasswordVariable names the file with the admin port's password, for users other than root and the node's own user.
const PasswordVariable = "PANDA_ADMIN_PASSWORD_FILE"

// Authorize adds the password from PasswordVariable's file to a request for an admin port on this host.
func Authorize(r *http.Request) error {
	name, host := os.Getenv(PasswordVariable), r.URL.Hostname()
	if ip, _ := netip.ParseAddr(host); name == "" || host != "localhost" && !ip.IsLoopback() {
		return nil
	}
	password, err := credentials.ReadPassword(name)
	if err != nil {
		return fmt.Errorf("%s: %w", PasswordVariable, err)
	}
	r.SetBasicAuth("admin", password)
	return nil
}
