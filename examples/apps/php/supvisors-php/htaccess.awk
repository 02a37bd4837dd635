# Translates the access rules and front controllers of one .htaccess into directives for nginx. FOLDER is the URL of the
# file's folder, without a final slash. Each line of the output begins with its rank, and higher ranks must run later:
# 1 for a folder, 2 for <Files>, and 3 for rewrites and redirects.
#
# A guard is a series of directives that clears $matches unless the request meets a condition. A condition that nginx
# cannot test always holds for a denial, and never for an exception.

BEGIN {
	inFolder = guard(probe("$file", "~ " literal("(?s)^(?<folder>" quote(ENVIRON["FOLDER"]) ")/(?<below>.*)")))
	# $is_denied is 1 after Deny, and 2 after Require, which Allow does not override.
	unlessRequired = guard(probe("$is_denied", "!= 2"))
	rank = 1
	count = split("REQUEST_URI ${uri} REQUEST_FILENAME ${root}${file} SCRIPT_FILENAME ${root}${file} " \
		"DOCUMENT_ROOT ${root} THE_REQUEST ${request} REQUEST_METHOD ${request_method} QUERY_STRING ${args} " \
		"REMOTE_ADDR ${remote_addr} REMOTE_HOST ${remote_addr} SERVER_NAME ${host} SERVER_PORT ${visitor_port} " \
		"SERVER_PROTOCOL ${server_protocol} REQUEST_SCHEME ${visitor_scheme} HTTPS ${https_state} " \
		"ENV:REDIRECT_STATUS ${redirect_status}", pairs, " ")
	for (i = 1; i < count; i += 2) variables[pairs[i]] = pairs[i + 1]
}

{
	sub(/^\357\273\277/, "")
	sub(/[ \t\r]+$/, "")
	$0 = continued $0
	continued = sub(/\\$/, "") ? $0 : ""
	if (continued != "") next
	if ($1 ~ /^</) sub(/>$/, "")
	line = tolower(splitWords($0))
}

line ~ /^<(if|elseif|else) / { openIfs++ }
line ~ /^<\/(if|elseif|else) / { openIfs-- }
line ~ /^<limit(except)? / { inLimit = guardMethods(2, line ~ /^<limitexcept/) }
line ~ /^<\/limit(except)? / { inLimit = "" }

line ~ /^<files(match)? / {
	pattern = word[2] == "~" ? word[3] : word[2]
	if (line !~ /^<files(match| ~)/) {
		gsub(/[.+(){}|$]/, "[&]", pattern)
		gsub(/\[!/, "[^", pattern)
		gsub(/\?/, ".", pattern)
		gsub(/\*/, ".*", pattern)
		pattern = "^" pattern "$"
	}
	inFiles = guard(probe("$base_name", regex(pattern)))
	rank = 2
}
line ~ /^<\/files(match)? / { closeSection() }

line ~ /^order (allow, ?deny|mutual-failure) / { defaults[rank] = defaults[rank] access(unlessRequired, 1) }
line ~ /^allow from all / && !openIfs { grants[rank] = grants[rank] access(unlessRequired, 0) }
line ~ /^require all granted / && !openIfs { grants[rank] = grants[rank] access("", 0) }
line ~ /^satisfy any / && !openIfs { satisfiesAny[rank] = 1 }
line ~ /^deny from (.* )?all / { denials[rank] = denials[rank] access(unlessRequired, 1) }
line ~ /^require / && line !~ /^require (all granted|not) / {
	denials[rank] = denials[rank] access(line ~ /^require method / ? guardMethods(3, 1) : "", 2)
}

line ~ /^redirect(match)? (4[0-9][0-9]|gone) / {
	pattern = line ~ /^redirectmatch/ ? word[3] : "^" quote(word[3]) (word[3] ~ /\/$/ ? "" : "(/|$)")
	printf "%s", rule(3, guard(probe("$uri", regex(pattern)) probe("$file", regex(pattern))), "return 403")
}

line ~ /^fallbackresource / { fallback = route("", word[2]) }

line ~ /^rewritecond / {
	alternatives = alternatives probeCondition(word[2], word[3])
	if (!hasFlag("or|ornext")) closeCondition()
}
line ~ /^rewriterule / {
	closeCondition()
	translateRewrite(word[2], word[3])
	if (hasFlag("(s|skip)=[0-9]+")) hasSkips = 1
	if (!hasFlag("c|chain")) conditions = isUncertain = ""
}

END {
	if (rank == 2) closeSection()
	closeSection()
	printf "%s", fallback routes
	if (rewrites != "") printf "3 set $is_exempt 0;\n%s", rewrites
}

# splitWords fills the array word with the unquoted arguments of a line. It returns them, each followed by a space.
function splitWords(text,    n, joined) {
	split("", word)
	while (match(text, /[^ \t]/)) {
		text = substr(text, RSTART)
		if (match(text, /^("([^"\\]|\\.)*"|'[^']*')/)) word[++n] = substr(text, 2, RLENGTH - 2)
		else if (match(text, /^(\\[ \t]|[^ \t])+/)) word[++n] = substr(text, 1, RLENGTH)
		text = substr(text, RLENGTH + 1)
		joined = joined word[n] " "
	}
	return joined
}

# closeSection prints the access rules of <Files> or of the folder. Within a section, a denial wins.
function closeSection() {
	if (satisfiesAny[rank] && grants[rank] != "") grants[rank] = access("", 0)
	printf "%s", defaults[rank] grants[rank] denials[rank]
	defaults[rank] = grants[rank] = denials[rank] = satisfiesAny[rank] = inFiles = ""
	rank = 1
}

function closeCondition() {
	if (alternatives != "") conditions = conditions guard(alternatives)
	alternatives = ""
}

function translateRewrite(pattern, target,    hidesFolder, isNegated, test, routed) {
	hidesFolder = conditions == "" && pattern ~ /^\^\(?[A-Za-z]/ && target ~ /^\/?index\.php$/
	isNegated = sub(/^!/, "", pattern)
	test = regex(pattern, isNegated, hasFlag("nc|nocase"))
	if (hasFlag("f|forbidden|g|gone|(r|redirect)=4[0-9][0-9]")) {
		# A visitor must not evade the denial of a script by adding a PATH_INFO.
		forbid(conditions guard(probe("$below$path_info", test) probe("$below", test)))
		return
	}
	conditions = conditions guard(probe("$below$path_info", test))
	if (hidesFolder) forbid(guard(probe("$below", test)) guard(probe("$root$file", "-f")) guard(probe("$below", "!= index.php")))
	if (!hasFlag("(r|redirect)(=.*)?")) routed = route(conditions, target)
	routes = routed routes # The first rule that matches must run last.
	if (routed != "") exempt(conditions guard(probe("$root$file", "!-f")))
	if (target == "-" && hasFlag("l|last|end")) exempt(conditions)
}

# exempt spares requests from the later rewrites of this file. Only the exceptions that precede a denial are printed.
function exempt(guards) {
	if (!isUncertain && !openIfs && !hasSkips) exceptions = exceptions rule(3, guards, "set $is_exempt 1")
}

function forbid(guards) {
	rewrites = rewrites exceptions rule(3, guards guard(probe("$is_exempt", "= 0")), "return 403")
	exceptions = ""
}

# route returns the rule that sends unknown paths to a target, or "" unless the target is an index.php.
function route(guards, target) {
	sub(/^%[{]ENV:[A-Z_]+[}]\/?|^\.\//, "", target)
	sub(/\.php[?\/].*/, ".php", target)
	if (target !~ /^([A-Za-z0-9_\/-]*\/)?index\.php$/) return ""
	if (target !~ /^\//) target = "$folder/" target
	return rule(3, guards guard(probe("$root" target, "-f")), "set $front_controller " target)
}

function probeCondition(text, pattern,    isNegated) {
	text = expand(text)
	isNegated = sub(/^!/, "", pattern)
	if (text == "" || pattern ~ /^([<>]|-([FHLUhlx]$|eq|ne|[gl][et]))/) {
		isUncertain = 1
		return "set $any 1; "
	}
	if (pattern ~ /^-[dfs]$/) return probe(text, (isNegated ? "!" : "") (pattern == "-d" ? "-d" : "-f"))
	if (sub(/^=("")?/, "", pattern)) pattern = "^" quote(pattern) "$"
	return probe(text, regex(pattern, isNegated, hasFlag("nc|nocase")))
}

# expand replaces Apache's variables with those of nginx. It returns "" if the text has anything that nginx lacks.
function expand(text,    parts, n, i, name, result) {
	if (text !~ /^(%[{][A-Za-z0-9_:-]+[}][A-Za-z0-9_\/.:@?-]*)+$/) return ""
	n = split(text, parts, /%[{]|[}]/)
	for (i = 2; i < n; i += 2) {
		name = toupper(parts[i])
		if (name in variables) name = variables[name]
		else if (name ~ /^HTTP[_:]/ && gsub(/[_:-]/, "_", name)) name = "${" tolower(name) "}"
		else return ""
		result = result name parts[i + 1]
	}
	return result
}

function guardMethods(first, isNegated,    i, methods) {
	for (i = first; i in word; i++) methods = methods "|" (toupper(word[i]) == "GET" ? "GET|HEAD" : quote(word[i]))
	return guard(probe("$request_method", regex("^(" substr(methods, 2) ")$", isNegated, 1)))
}

function hasFlag(names) { return tolower(word[4]) ~ ("(\\[|,) *(" names ") *(,|\\])") }

function access(guards, value) { return rule(rank, inLimit guards, "set $is_denied " value) }

function rule(rank, guards, action) {
	return rank " set $matches 1; " inFolder inFiles guards "if ($matches) { " action "; }\n"
}

# guard returns a guard that holds if any of the probes succeeds.
function guard(probes) { return "set $any 0; " probes "if ($any = 0) { set $matches 0; } " }

function probe(text, test) {
	return "set $text \"" text "\"; if (" (test ~ /^!?-/ ? test " $text" : "$text " test) ") { set $any 1; } "
}

function regex(pattern, isNegated, ignoresCase) {
	gsub(/\(\?P?[<'][A-Za-z0-9_]+[>']/, "(", pattern) # A named group would set the variable of that name.
	return (isNegated ? "!" : "") (ignoresCase ? "~* " : "~ ") literal("(?s)" pattern)
}

function literal(text) {
	gsub(/[\\"]/, "\\\\&", text)
	return "\"" text "\""
}

function quote(text) {
	gsub(/[^A-Za-z0-9_\/-]/, "\\\\&", text)
	return text
}
