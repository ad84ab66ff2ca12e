package appliance

// reload handles SIGHUP by rereading the files that can change at run time. Each step logs its success, or why it kept
// the previous contents. reload runs on the goroutine that waits for signals, one call at a time.
func (n *Node) reload() {
	n.log.Info("reloading the files that can change at run time")
	n.reloadCertificates()
	n.reloadCredentials()
	if n.admin != nil {
		if err := n.readAdminPassword(); err != nil {
			n.log.Warn("cannot reload the admin port's password; keeping the previous one", "error", err)
		}
	}
}
