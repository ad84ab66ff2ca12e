# Converts a command's --help output to a man page. `name` is the page's name, and `short` is its one-line summary.
# `manual` is the installed manual's index, which replaces the location that the help names.
# The sections are cobra's. Help in another format, such as memcached's own, is printed verbatim.

function escape(text) {
	gsub(/\\/, "\\e", text)
	gsub(/-/, "\\-", text)
	if (text ~ /^[.']/) text = "\\&" text
	return text
}

# entry prints "  name    description" as a tagged paragraph.
function entry(line,    i) {
	sub(/^ +/, "", line)
	i = match(line, /  +/)
	if (i == 0) {
		print ".TP\n.B " escape(line)
		return
	}
	print ".TP\n.B " escape(substr(line, 1, i - 1))
	print escape(substr(line, i + RLENGTH))
}

function verbatim(section,    i) {
	print ".nf"
	for (i = 1; i <= count[section]; i++) print escape(lines[section, i])
	print ".fi"
}

# entries prints a list. A line indented further than a flag continues the previous entry.
function entries(section,    i, line) {
	for (i = 1; i <= count[section]; i++) {
		line = lines[section, i]
		if (line ~ /^          /) { sub(/^ +/, "", line); print escape(line) }
		else if (line != "") entry(line)
	}
}

# prose prints paragraphs; indented lines are kept verbatim.
function prose(section,    i, line, kept) {
	for (i = 1; i <= count[section]; i++) {
		line = lines[section, i]
		if (line ~ /^[ \t]/ && !kept) { print ".nf"; kept = 1 }
		if (line !~ /^[ \t]/ && kept) { print ".fi"; kept = 0 }
		if (line != "") print escape(line)
		else if (i < count[section]) print ".PP"
	}
	if (kept) print ".fi"
}

BEGIN { section = "Description" }

/^(Usage|Aliases|Examples|Available Commands|Additional Commands|Flags|Global Flags):$/ {
	section = substr($0, 1, length($0) - 1)
	known = 1
	next
}

/^Use ".* --help" for more information/ || /^Manual: / { next }

{
	if ($0 == "" && (section != "Description" || count[section] == 0)) next
	lines[section, ++count[section]] = $0
}

END {
	title = toupper(name)

	print ".\\\" Generated from the command's --help output."
	print ".TH " escape(title) " 1 \"\" \"" escape(version) "\" \"Panda Bear Database\""
	print ".SH NAME\n" escape(name) " \\- " escape(short)
	if (!known) {
		print ".SH DESCRIPTION"
		verbatim("Description")
	} else {
		print ".SH SYNOPSIS"
		verbatim("Usage")
		print ".SH DESCRIPTION"
		prose("Description")
	}
	if (count["Available Commands"]) {
		print ".SH COMMANDS\nEach has a page of its own, named with a hyphen: " escape(name) "\\-\\fIcommand\\fR(1)."
		entries("Available Commands")
	}
	if (count["Flags"] || count["Global Flags"]) {
		print ".SH OPTIONS"
		entries("Flags")
		entries("Global Flags")
	}
	if (count["Examples"]) {
		print ".SH EXAMPLES"
		verbatim("Examples")
	}
	print ".SH SEE ALSO\nThe manual:\n.I " escape(manual)
}
