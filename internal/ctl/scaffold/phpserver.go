package scaffold

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

// phpServerFolder is the folder of a project that has the files for php-fpm and nginx. nginx.conf names it too.
const phpServerFolder = "supvisors-php"

// phpServerFiles holds the content of phpServerFolder, which is the same for all projects.
//
//go:embed all:phpserver
var phpServerFiles embed.FS

// readPHPServerFiles returns the paths of the server's files in a project, and their texts.
func readPHPServerFiles() (names, texts []string) {
	entries, _ := phpServerFiles.ReadDir("phpserver") // Embedded files are always readable.
	for _, entry := range entries {
		text, _ := phpServerFiles.ReadFile("phpserver/" + entry.Name())
		names = append(names, phpServerFolder+"/"+entry.Name())
		texts = append(texts, string(text))
	}
	return names, texts
}

// usePHPServer adds the files for php-fpm and nginx to the draft, and returns the command that serves a document root.
func usePHPServer(d *draft, root string) string {
	p := d.project
	d.needsPHPServer = true
	d.requireTools("bash", "php-fpm", "nginx")
	d.assume("The files in %s/ run php-fpm behind nginx. Commit them with the app file.", phpServerFolder)
	names, texts := readPHPServerFiles()
	for i, name := range names {
		if p.isFile(name) && p.read(name) != texts[i] {
			d.addTask("Check %s, which differs from init's version, and was kept.", name)
		}
		if p.git.FindIgnored(name, false) != "" {
			d.exclude("!/"+phpServerFolder+"/", "!/"+name)
			d.addTask("Git ignores files in %[1]s/. Deploys upload them, but other checkouts need: git add -f %[1]s",
				phpServerFolder)
		}
	}
	if root == "." {
		d.assume("Visitors get the project's files, except dot files, databases, settings, tests, tools and what "+
			".htaccess denies. Folders such as vendor/ and data/ serve only assets. %s/nginx.conf has the list.", phpServerFolder)
	}
	d.assume("Scripts in shared folders do not run. Uploads may be up to 128 MB. Each host has its own PHP sessions.")
	for _, name := range p.findBelow(root, ".htaccess") {
		text := p.read(name)
		if needsApache(text) {
			d.addTask("Move the rewrites, logins and PHP settings of %s to the files in %s/. "+
				"nginx obeys only its access rules, and sends unknown paths to index.php.", name, phpServerFolder)
		}
		if condition := findUntestableCondition(text); condition != "" {
			d.addTask("Move the rule with %q from %s to %s/nginx.conf. nginx cannot test that condition, "+
				"so it denies the rule's paths to all visitors.", condition, name, phpServerFolder)
		}
		if redirectsSomeVisitors(text) {
			d.addTask("Move the redirects that depend on the visitor from %s to %s/nginx.conf. nginx ignores them, "+
				"so it serves their paths to all visitors.", name, phpServerFolder)
		}
		if regexp.MustCompile(`(?im)^\s*(Require\s+not\s|Deny\s+from\s+\S*[\d.:=])`).MatchString(text) {
			d.addTask("Move the list of blocked visitors from %s to %s/nginx.conf, because nginx ignores it.", name, phpServerFolder)
		}
	}
	if slices.ContainsFunc(p.findBelow(root, "index.php"), func(name string) bool { return path.Dir(name) != root }) {
		d.assume("The index.php of a subfolder gets unknown paths if an .htaccess says so, as with FallbackResource " +
			"index.php. Without such rules, only api/index.php does.")
	}
	return "bash " + phpServerFolder + "/serve.sh " + console.QuoteWord(root)
}

// needsApache reports whether the text of an .htaccess has directives without which the app would behave differently.
func needsApache(text string) bool {
	if regexp.MustCompile(`(?im)^\s*(AuthType|php_value|php_flag)\s`).MatchString(text) {
		return true
	}
	for _, rule := range regexp.MustCompile(`(?im)^\s*RewriteRule\s+\S+\s+(\S+)(.*)`).FindAllStringSubmatch(text, -1) {
		target, flags := rule[1], rule[2]
		isRedirect := regexp.MustCompile(`(?i)[\[,]R\b`).MatchString(flags)
		if target != "-" && !isRedirect && !strings.HasSuffix(target, "index.php") {
			return true
		}
	}
	return false
}

// redirectsSomeVisitors reports whether the text of an .htaccess has a redirect that may guard files, such as one that
// sends visitors without a cookie to a login page.
func redirectsSomeVisitors(text string) bool {
	const (
		condition  = `^\s*RewriteCond\s+\S*(COOKIE|AUTHORIZATION|REFERER|REMOTE_).*\n`
		otherLines = `(\s*(#|RewriteCond\s).*\n)*`
		redirect   = `\s*RewriteRule\s.*[\[,](R|redirect)(=[^4][^\],]*)?[\],]`
	)
	return regexp.MustCompile(`(?im)` + condition + otherLines + redirect).MatchString(text)
}

// findUntestableCondition returns a line of an .htaccess that restricts a denial in a way that htaccess.awk cannot
// translate, or "".
func findUntestableCondition(text string) string {
	const variables = `HTTP[_:][\w-]+|HTTPS|REQUEST_(URI|FILENAME|METHOD|SCHEME)|SCRIPT_FILENAME|DOCUMENT_ROOT|` +
		`THE_REQUEST|QUERY_STRING|REMOTE_(ADDR|HOST)|SERVER_(NAME|PORT|PROTOCOL)|ENV:REDIRECT_STATUS`
	var (
		knownText   = regexp.MustCompile(`(?i)^\S+ "?(%\{(` + variables + `)\}[\w/.:@?-]*)+"? `)
		unknownTest = regexp.MustCompile(`^\S+ \S+ "?!?([<>]|-([FHLUhlx]\b|eq|ne|[gl][et]))`)
		allowList   = regexp.MustCompile(`(?i)^(Require (ip|host|env|expr|valid-user|user|group)\b|Allow from \S*[\d.:=])`)
		denial      = regexp.MustCompile(`(?i)^(Require all denied|Deny from all|Order allow|Redirect(Match)? (4|gone)|` +
			`RewriteRule .* "?\[(.*,)?(F|forbidden|G|gone|(R|redirect)=4\d\d)[\],])`)
	)
	var section, condition string
	for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", "")) {
		line = strings.Join(strings.Fields(line), " ")
		if allowList.MatchString(line) {
			return line
		}
		if untestable := cmp.Or(condition, section); untestable != "" && denial.MatchString(line) {
			return untestable
		}
		switch directive, _, _ := strings.Cut(strings.ToLower(line), " "); directive {
		case "<if", "<elseif", "<else>":
			section = line
		case "</if>", "</elseif>", "</else>":
			section = ""
		case "rewritecond":
			if !knownText.MatchString(line) || unknownTest.MatchString(line) {
				condition = line
			}
		case "rewriterule":
			condition = ""
		}
	}
	return ""
}

// writePHPServer writes those of the server's files that the project lacks.
func writePHPServer(p *project) error {
	folder := p.pathOf(phpServerFolder)
	if err := os.Mkdir(folder, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if info, err := os.Lstat(folder); err != nil || !info.IsDir() {
		return fmt.Errorf("%s is not a folder, and init needs that name: rename it, and run init again", folder)
	}
	names, texts := readPHPServerFiles()
	for i, name := range names {
		if p.isFile(name) {
			continue
		}
		if err := writeNewFile(p.pathOf(name), []byte(texts[i])); err != nil {
			return err
		}
	}
	return nil
}
