package scaffold

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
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
	if name := path.Join(root, ".htaccess"); needsApache(p.read(name)) {
		d.addTask("Move the rewrites, logins and PHP settings of %s to the files in %s/. "+
			"nginx obeys only its access rules, and sends unknown paths to index.php.", name, phpServerFolder)
	}
	for _, name := range p.findBelow(root, ".htaccess") {
		if hasUntranslatedDenial(p.read(name)) {
			d.addTask("Check the access rules of %s, and add them to %s/nginx.conf. nginx ignores rules with a condition, "+
				"and Order without Deny from all, so it would serve those files.", name, phpServerFolder)
		}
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

// hasUntranslatedDenial reports whether the text of an .htaccess denies access in a way that htaccess.awk does not follow.
func hasUntranslatedDenial(text string) bool {
	count := func(expression string) int {
		return len(regexp.MustCompile(`(?im)^\s*`+expression).FindAllString(text, -1))
	}
	// After "Order allow,deny", Apache denies whatever no rule allows.
	return count(`RewriteCond\s.*\n(\s*#.*\n)*\s*RewriteRule\s.*[\[,](F|forbidden)[\],]`) > 0 ||
		count(`Order\s+allow,\s*deny`) > count(`(Allow|Deny)\s+from\s+all`)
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
