# Starts sealed machines, and runs commands on them.

# boot SEAL HOSTNAME starts a machine, waits for its systemd, and sets $booted to the id of that process.
boot() {
	local group=$CGROUPS/$2.machine parent
	mkdir "$group"
	(
		echo 0 >"$group/cgroup.procs"
		exec unshare --mount --net --pid --uts --ipc --cgroup --fork --kill-child bash "$1/repository/appliance/manual/testdata/boot.sh" "$1" "$2"
	) </dev/null &
	parent=$!
	disown
	until booted=$(pgrep -P $parent -x systemd) && enter "$booted" systemctl -q is-active multi-user.target 2>/dev/null; do
		kill -0 $parent || return 1
		sleep 0.05
	done
}

# enter PID COMMAND... runs a command on the machine whose first process is PID.
enter() {
	nsenter --target "$1" --all env -C /home/operator "${@:2}"
}
