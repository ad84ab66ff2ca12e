# Translates the Dockerfile's last stage into the fields of an OCI image's "config" object.
# An instruction that it does not know is an error, so that the two images cannot differ.

function add(field) { fields = fields (fields == "" ? "" : ",") field }
function fail() { print "settings.awk: cannot translate: " $0 >"/dev/stderr"; failed = 1; exit 1 }

# The function `each` formats every argument of the instruction.
function each(format,    i, list) {
	for (i = 2; i <= NF; i++) list = list (i > 2 ? "," : "") sprintf(format, $i)
	return list
}

function healthcheck(    i, option, name, list) {
	name["--interval"] = "Interval"; name["--timeout"] = "Timeout"; name["--start-period"] = "StartPeriod"
	for (i = 2; $i != "CMD"; i++) {
		if (split($i, option, "=") != 2 || !(option[1] in name) || !sub(/s$/, "000000000", option[2])) fail()
		list = list ",\"" name[option[1]] "\":" option[2]
	}
	return "{\"Test\":[\"CMD\"," substr($0, index($0, "[") + 1) list "}"
}

$0 == "FROM scratch" { last = 1; next }
!last || /^(#|$)/ || $0 == "COPY --from=build /image /" { next }
seen[$1]++ { fail() }
$1 == "ENV" && !/["\\]/ { add("\"Env\":[" each("\"%s\"") "]"); next }
$1 == "USER" { add("\"User\":" each("\"%s\"")); next }
$1 == "WORKDIR" { add("\"WorkingDir\":" each("\"%s\"")); next }
$1 == "EXPOSE" { add("\"ExposedPorts\":{" each("\"%s/tcp\":{}") "}"); next }
$1 == "ENTRYPOINT" && $2 ~ /^\[/ { add("\"Entrypoint\":" substr($0, index($0, "["))); next }
$1 == "HEALTHCHECK" && / CMD \[/ { add("\"Healthcheck\":" healthcheck()); next }
{ fail() }
END { if (!failed) print fields }
