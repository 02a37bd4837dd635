# Translates the access rules of one .htaccess into entries of an nginx map, in which 1 denies a path and 0 grants it.
# FOLDER is the URL of the file's folder, without a final slash. Each entry follows its rank, and higher ranks win:
# 1 for a folder, 2 for <Files>, and 3 for rewrites and redirects. Paths that need a login or an address are denied.

BEGIN { folder = "^" quote(ENVIRON["FOLDER"]) "/" }

{
	sub(/^[ \t]+/, "")
	sub(/[ \t\r]+$/, "")
	line = tolower($0)
}

line ~ /^<(limit|limitexcept|if|elseif|else)[ \t>]/ { conditions++ }
line ~ /^<\/(limit|limitexcept|if|elseif|else)>/ { conditions-- }
line ~ /^<limit[ \t].*get/ { conditions--; limitsReading = 1 }
line ~ /^<\/limit>/ && limitsReading { conditions++; limitsReading = 0 }
conditions > 0 { next }

line ~ /^<files(match)?[ \t]/ {
	files = $0
	sub(/^[^ \t]+[ \t]+(~[ \t]*)?/, "", files)
	sub(/[ \t]*>$/, "", files)
	files = unquote(files)
	if (line !~ /^<files(match|[ \t]+~)/) {
		gsub(/[.+(){}|$]/, "[&]", files)
		gsub(/\?/, ".", files)
		gsub(/\*/, ".*", files)
		files = "^" files "$"
	}
}
line ~ /^<\/files(match)?>/ {
	emit(2, folder "(?:.*/)?(?=[^/]*$).*?(?:" anchor(files, "/") ")", verdict[files])
	delete verdict[files]
	files = ""
}

line ~ /^(deny[ \t]+from[ \t]+all|require[ \t]+(all[ \t]+denied|local|ip|host|valid-user|user|group))/ { verdict[files] = "1" }
line ~ /^(allow[ \t]+from[ \t]+all|require[ \t]+all[ \t]+granted)/ && verdict[files] == "" { verdict[files] = "0" }

line ~ /^redirectmatch[ \t]+(40[34]|410|gone)[ \t]/ { emit(3, unquote($3), "1") }

line ~ /^rewritecond[ \t]/ { hasCondition = 1 }
line ~ /^rewriterule[ \t]/ {
	pattern = unquote($2)
	isForbidden = tolower($4) ~ /[[,](f|forbidden|g|gone|r=40[34])[],]/
	hidesFolder = pattern ~ /^\^\(?[A-Za-z]/ && $3 ~ /^\/?index\.php$/
	if (!hasCondition && (isForbidden || hidesFolder)) {
		group = sub(/^!/, "", pattern) ? "(?!" : "(?="
		if (tolower($4) ~ /[[,]nc[],]/) group = group "(?i)"
		emit(3, folder group ".*?(?:" anchor(pattern, folder) "))", "1")
	}
	hasCondition = 0
}

END { emit(1, folder, verdict[""]) }

function emit(rank, expression, value) {
	gsub(/[\\"]/, "\\\\&", expression)
	if (value != "") print rank " \"~(?s)" expression "\" " value ";"
}

function quote(text) {
	gsub(/[^A-Za-z0-9_\/-]/, "\\\\&", text)
	return text
}

function unquote(text) {
	gsub(/^["']|["']$/, "", text)
	return text
}

# anchor makes each ^ of an expression match after the prefix, because Apache matches only the rest of a path.
function anchor(expression, prefix,    result, i, c, previous) {
	for (i = 1; i <= length(expression); i++) {
		c = substr(expression, i, 1)
		result = result (c == "^" && previous != "[" && previous != "\\" ? "(?<=" prefix ")" : c)
		previous = c
	}
	return result
}
