#!/bin/sh
# Runs programs that exercise typical uses of Redis's clients (testdata/clients/redis) against a server, and against
# Redis itself if it is installed. Both outputs must be the same:
#
#	redis-clients.sh host port [name …]
#	redis-clients.sh install
#	redis-clients.sh app name [argument]
#
# The programs called cluster-… need a node of a three-node cluster, and run only if they are named.
# An app must already be installed, and runs until it is killed. Package redissentinel describes the apps.
# The clients come from the package registries into .cache/peers/redis-clients: nothing is installed
# on the system. Clients that are unavailable are listed and skipped. The script fails if a program fails, or if its
# output differs from its output with Redis.
set -u
here=$(cd "$(dirname "$0")" && pwd)
programs=$here/testdata/clients/redis
cache=$(cd "$here/../.." && pwd)/.cache/peers/redis-clients
host=$1 port=${2:-}
[ "$host" = install ] || shift 2
wanted=${*:-python celery node redlock bullmq limiter go c php ruby java redisson}
mkdir -p "$cache"
cache=$(realpath "$cache") # a venv records its path, and .ci/run shares the folder through a link

python_packages='redis==5.2.1 rq==2.1.0 celery==5.4.0 kombu==5.4.2 packaging' # with later versions of the redis package, RQ may take a minute to exit, on any server
node_packages='ioredis@6.2.0 redis@6.4.0 bullmq@6.7.12 redlock@5.0.0-beta.2 rate-limiter-flexible@11.7.1'
go_redis=v9.24.1
debian_packages='php-cli php-redis php-laravel-framework php-nrk-predis ruby-sidekiq ruby-redis libhiredis-dev'
debian_whole='^(php|ruby)'

# The function `have` reports whether a folder's contents match the description in the last argument, and empties the
# folder if not.
have() {
	[ "$(cat "$cache/$1/complete" 2>/dev/null)" = "$2" ] && return
	rm -rf "${cache:?}/$1" && mkdir -p "$cache/$1" && return 1
}

complete() { echo "$2" >"$cache/$1/complete"; }

python() {
	have python "$python_packages" && return
	python3 -m venv "$cache/python" && "$cache/python/bin/pip" -q install $python_packages && complete python "$python_packages"
}

node_modules() {
	have node "$node_packages" || {
		(cd "$cache/node" && npm install --silent --no-audit --no-fund --legacy-peer-deps --prefix . $node_packages) && complete node "$node_packages" || return 1
	}
	cp "$programs"/node/*.mjs "$cache/node/"
}

go_program() {
	mkdir -p "$cache/go" && cp "$programs/go/main.go" "$cache/go/" && cd "$cache/go" && {
		[ -e go.mod ] || printf 'module redisclient\n\ngo 1.27\n' >go.mod
		GOFLAGS="${GOFLAGS:-} -mod=mod" GOWORK=off go get "github.com/redis/go-redis/v9@$go_redis" && GOFLAGS="${GOFLAGS:-} -mod=mod" GOWORK=off go build -o program .
	}
}

go_other() { mkdir -p "$1" && cp "$programs/go/$1/main.go" "$1/" && GOFLAGS="${GOFLAGS:-} -mod=mod" GOWORK=off go build -o "$1/program" "./$1"; }

go_cluster() { go_program && go_other cluster; }

go_sentinel() { go_program && go_other sentinel; }

# The function `debian` unpacks Debian's packages, and their missing dependencies. PHP and Ruby libraries find
# each other by their folders, so all of those libraries are unpacked, even if the system has them.
debian() {
	have debian "$debian_packages $debian_whole" && return
	(cd "$cache/debian" && { needed && needed -o Dir::State::status=/dev/null | grep -E "$debian_whole"; } | sort -u >names && mkdir -p root && [ -s names ] &&
		apt-get -q download $(cat names) && for package in *.deb; do dpkg -x "$package" root || exit 1; done && rm -f ./*.deb) && complete debian "$debian_packages $debian_whole"
}

# The function `needed` lists the packages that apt-get, with these options, would install.
needed() { apt-get -s "$@" install --no-install-recommends $debian_packages >plan && sed -n 's/^Inst \([^ ]*\) .*/\1/p' plan; }

c_program() { debian && gcc -I"$root/usr/include" -o "$cache/check" "$programs/c/check.c" "$root"/usr/lib/*/libhiredis.a; }

java_classes() {
	have java "$(cksum <"$programs/java/pom.xml")" || {
		cp "$programs/java/pom.xml" "$cache/java/" && (cd "$cache/java" && mvn -q -B dependency:copy-dependencies -DoutputDirectory=jars) &&
			complete java "$(cksum <"$programs/java/pom.xml")" || return 1
	}
	javac -nowarn -cp "$cache/java/jars/*" -d "$cache/java/classes" "$programs"/java/*.java
}

# The function `within` runs a program so that it finds the libraries of the unpacked Debian packages.
within() { LD_LIBRARY_PATH=$(echo "$root"/usr/lib/*-linux-gnu) "$@"; }

# The function `had` prints the path of a file from a Debian package: the unpacked copy, or else the system's.
had() {
	for file in $root$1 $1; do [ -e "$file" ] && echo "$file" && return; done
}

php() {
	extensions=
	for extension in igbinary redis mbstring ctype posix; do extensions="$extensions -d extension=$(had "/usr/lib/php/2*/$extension.so")"; done
	# shellcheck disable=SC2086 # a list of options
	within "$(had /usr/bin/php8.2)" -n -d "include_path=$root/usr/share/php:/usr/share/php" $extensions "$programs/php/check.php" "$@"
}

ruby() {
	libraries=$root/usr/lib/ruby/vendor_ruby:$(echo "$root"/usr/lib/ruby/3.*):$(echo "$root"/usr/lib/*-linux-gnu/ruby/3.*)
	gems=/usr/share/rubygems-integration/all
	RUBYLIB=$libraries GEM_PATH=$root$gems:$gems within "$(had /usr/bin/ruby3.1)" "$@"
}

root=$cache/debian/root
if [ "$host" = install ]; then # an unavailable client is reported later, when a test needs it
	clients=python
	[ "${PANDA_TEST:-}" != long ] || clients='debian python node_modules go_cluster go_sentinel c_program java_classes'
	for get in $clients; do
		(flock 9 && $get) >/dev/null 2>&1 9>"$cache/lock"
	done
	exit 0
fi
if [ "$host" = app ]; then
	case $port in
	rq | celery) cd "$programs/python" && exec "$cache/python/bin/python" -B jobs.py "$port" ;;
	bullmq) exec node "$cache/node/jobs.mjs" ;;
	sidekiq) ruby "$programs/ruby/jobs.rb" ;;
	python) exec "$cache/python/bin/python" "$programs/python/counter.py" "$@" ;;
	node) exec node "$cache/node/counter.mjs" "$@" ;;
	ruby) ruby "$programs/ruby/counter.rb" "$@" ;;
	go) exec "$cache/go/sentinel/program" "$@" ;;
	java) exec java -XX:TieredStopAtLevel=1 -cp "$cache/java/classes:$cache/java/jars/*" Counter "$@" ;;
	esac
	exit 1
fi
work=$(mktemp -d)
original=
trap '[ -z "$original" ] || kill "$original"; rm -rf "$work"' EXIT
if command -v redis-server >/dev/null; then
	redis_port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])')
	redis-server --port "$redis_port" --bind 127.0.0.1 --save '' --dir "$work" >/dev/null &
	original=$!
fi

bad=0
# run installs a client and runs its program. Its arguments are a name, the install function and the command.
# Only one script installs at a time, since several may need the same client.
run() {
	name=$1 get=$2
	shift 2
	if ! (flock 9 && $get) >"$work/log" 2>&1 9>"$cache/lock"; then
		echo "SKIPPED: $name: $(tail -n 1 "$work/log")"
		return
	fi
	if ! "$@" "$host" "$port" >"$work/have" 2>"$work/errors"; then
		echo "FAILED: $name: $(tail -n 1 "$work/have")"
		tail -n 15 "$work/errors"
		bad=1
	elif [ -n "$original" ] && "$@" 127.0.0.1 "$redis_port" >"$work/want" 2>/dev/null && ! diff "$work/want" "$work/have"; then
		echo "FAILED: $name: the output differs from the output with Redis"
		bad=1
	else
		echo "ok: $name: $(tail -n 1 "$work/have" | cut -c 1-60)"
	fi
}

for program in $wanted; do
	case $program in
	python) run 'redis-py, RQ' python timeout 100 "$cache/python/bin/python" "$programs/python/check.py" ;;
	celery) run Celery python timeout 200 "$cache/python/bin/python" "$programs/python/tasks.py" ;;
	node) run 'ioredis, node-redis, BullMQ' node_modules timeout 100 node "$cache/node/check.mjs" ;;
	redlock) run Redlock node_modules timeout 100 node "$cache/node/redlock.mjs" ;;
	bullmq) run "BullMQ's scripts" node_modules timeout 100 node "$cache/node/bullmq.mjs" ;;
	limiter) run rate-limiter-flexible node_modules timeout 100 node "$cache/node/limiter.mjs" ;;
	go) run go-redis go_program timeout 100 "$cache/go/program" ;;
	c) run hiredis c_program timeout 100 "$cache/check" ;;
	php) run 'phpredis, Predis, Laravel queues' debian php ;;
	ruby) run 'redis-rb, Sidekiq' debian ruby "$programs/ruby/check.rb" ;;
	java) run 'Jedis, Lettuce, Redisson, Spring Session' java_classes timeout 200 java -cp "$cache/java/classes:$cache/java/jars/*" Check ;;
	redisson) run "Redisson's scripts" java_classes timeout 200 java -cp "$cache/java/classes:$cache/java/jars/*" Scripts ;;
	cluster-python) run "redis-py's cluster" python timeout 100 "$cache/python/bin/python" "$programs/python/cluster.py" ;;
	cluster-go) run "go-redis's cluster" go_cluster timeout 100 "$cache/go/cluster/program" ;;
	cluster-java) run "Jedis's cluster" java_classes timeout 200 java -cp "$cache/java/classes:$cache/java/jars/*" Cluster ;;
	*) echo "FAILED: $program: there is no such program" && bad=1 ;;
	esac
done
exit $bad
