# A container image of PostgreSQL for tests, in place of the official one, which they cannot download. Source
# it after containers.sh.
#
# `postgresql_image NAME` makes it of the PostgreSQL that is installed on this machine. What drover asks of
# the official image it does as well: it takes POSTGRES_PASSWORD_FILE, POSTGRES_DB and PGDATA, starts as root
# or as its user 999, and makes its first data with a server that no other machine can reach.
#
# shellcheck shell=bash
POSTGRESQL=$(printf '%s\n' /usr/lib/postgresql/*/bin/postgres | sort -V | tail -n 1)
POSTGRESQL=${POSTGRESQL%/bin/postgres}

write_entrypoint() { # FILE
	cat >"$1" <<'END'
#!/bin/bash
set -eu
[ -n "${POSTGRES_PASSWORD:-}" ] || POSTGRES_PASSWORD=$(<"$POSTGRES_PASSWORD_FILE")
export POSTGRES_PASSWORD
install -d -o postgres -m 700 "$PGDATA"
if [ "$(id -u)" = 0 ]; then
	exec setpriv --reuid=postgres --regid=postgres --clear-groups "$0" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
	initdb --username=postgres --pwfile=<(echo "$POSTGRES_PASSWORD") --auth-local=trust \
		--auth-host=scram-sha-256 --encoding=UTF8 --locale=C.UTF-8 --no-sync
	echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
	pg_ctl --wait --options="-c listen_addresses=" start
	psql --username=postgres --command="CREATE DATABASE \"$POSTGRES_DB\""
	pg_ctl --wait stop
	echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
fi
unset POSTGRES_PASSWORD
exec "$@"
END
	chmod 755 "$1"
}

# The programs, and the libraries that they need: the packages would bring a compiler with them.
list_postgresql() {
	local programs=("$POSTGRESQL"/bin/{postgres,initdb,pg_ctl,pg_isready,psql})
	printf '%s\n' "${programs[@]}" "$POSTGRESQL"/lib/*.so "/usr/share/postgresql/${POSTGRESQL##*/}" /usr/share/zoneinfo
	ldd "${programs[@]}" | awk '$2 == "=>" { sub("^/lib", "/usr/lib", $3); print $3 }' | sort -u
}

postgresql_image() { # NAME
	local context=$PODS/postgresql
	[ -x "$POSTGRESQL/bin/postgres" ] || give_up 'PostgreSQL is installed'
	mkdir -p "$context"
	list_postgresql | grep -v llvmjit | tar -C / -ch -T - -f "$context/files.tar" 2>/dev/null
	write_entrypoint "$context/entrypoint"
	cat >"$context/Dockerfile" <<-END
		FROM localhost/debian:12
		ADD files.tar /
		COPY entrypoint /usr/local/bin/
		RUN groupadd --gid 999 postgres && useradd --system --uid 999 --gid postgres postgres && \\
			install -d -o postgres /run/postgresql && ldconfig
		ENV PATH=$POSTGRESQL/bin:/usr/local/bin:/usr/bin:/bin
		ENTRYPOINT ["entrypoint"]
		CMD ["postgres"]
	END
	run engine build --quiet "$NO_LAYERS" --tag "$1" "$context"
	rm -r "$context"
	[ "$code" = 0 ] || give_up 'an image of PostgreSQL is made'
}
