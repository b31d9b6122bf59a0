// Generates the table with which the CLI decodes Kubernetes' protobuf objects: npm run kubernetes-types.
//
// It reads the struct tags of the Go types, from which Kubernetes derives both its protobuf and its JSON form. It parses
// the modules without compiling them.
package main

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"log"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// Newest first. The older releases add the API versions and fields that have been removed since.
var releases = []string{"v0.37.4", "v0.34.3", "v0.30.14"}

// Types that have their own JSON form, which cli/data/kubernetes/protobuf.ts implements.
var ownForms = map[string]string{
	"k8s.io/apimachinery/pkg/apis/meta/v1.Time":       "Time",
	"k8s.io/apimachinery/pkg/apis/meta/v1.MicroTime":  "MicroTime",
	"k8s.io/apimachinery/pkg/apis/meta/v1.Duration":   "Duration",
	"k8s.io/apimachinery/pkg/apis/meta/v1.FieldsV1":   "Json",
	"k8s.io/apimachinery/pkg/runtime.RawExtension":    "Json",
	"k8s.io/apimachinery/pkg/api/resource.Quantity":   "Quantity",
	"k8s.io/apimachinery/pkg/util/intstr.IntOrString": "IntOrString",
}

var scalars = map[string]string{"string": "string", "bool": "bool", "int32": "int", "int64": "int"}

// A declared type, with the imports of its file.
type declaration struct {
	expression ast.Expr
	pkg        string
	imports    map[string]string
}

// The packages of one release, which are parsed when they are first needed.
type release struct {
	modules  map[string]string
	packages map[string]map[string]declaration
	// The API group of each package that has one.
	groups   map[string]string
	messages map[string]map[string][]any
}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("Usage: go run main.go <output file>")
	}
	kinds, messages := map[string]string{}, map[string]map[string][]any{}
	for _, version := range slices.Backward(releases) {
		r := download(version)
		maps.Copy(kinds, r.kinds())
		for name, fields := range r.messages {
			if messages[name] == nil {
				messages[name] = map[string][]any{}
			}
			maps.Copy(messages[name], fields)
		}
	}
	source := fmt.Sprintf("k8s.io/api and k8s.io/apimachinery %s (Apache-2.0)", strings.Join(releases, ", "))
	text := fmt.Sprintf("{\n\"source\": %q,\n\"kinds\": %s,\n\"messages\": %s\n}\n", source, lines(kinds), lines(messages))
	check(os.WriteFile(os.Args[1], []byte(text), 0o644))
}

func download(version string) *release {
	r := &release{map[string]string{}, map[string]map[string]declaration{}, map[string]string{}, map[string]map[string][]any{}}
	for _, module := range []string{"k8s.io/api", "k8s.io/apimachinery"} {
		output, err := exec.Command("go", "mod", "download", "-json", module+"@"+version).Output()
		if err != nil {
			log.Fatalf("Cannot download %s@%s: %v\n%s", module, version, err, output)
		}
		var downloaded struct{ Dir string }
		check(json.Unmarshal(output, &downloaded))
		r.modules[module] = downloaded.Dir
	}
	return r
}

// Maps "apps/v1 Deployment" to its message, for each type that has object metadata and a kind.
func (r *release) kinds() map[string]string {
	kinds := map[string]string{}
	files, err := filepath.Glob(filepath.Join(r.modules["k8s.io/api"], "*", "v*", "generated.proto"))
	check(err)
	for _, file := range files {
		pkg := "k8s.io/api" + filepath.ToSlash(strings.TrimPrefix(filepath.Dir(file), r.modules["k8s.io/api"]))
		for name, declared := range r.parse(pkg) {
			if embeds(declared, "TypeMeta") && embeds(declared, "ObjectMeta") {
				kinds[path.Join(r.groups[pkg], path.Base(pkg))+" "+name] = r.named(pkg, name)
			}
		}
	}
	return kinds
}

func embeds(declared declaration, name string) bool {
	structure, isStruct := declared.expression.(*ast.StructType)
	return isStruct && slices.ContainsFunc(structure.Fields.List, func(field *ast.Field) bool {
		selector, isImported := field.Type.(*ast.SelectorExpr)
		return isImported && selector.Sel.Name == name
	})
}

func (r *release) parse(pkg string) map[string]declaration {
	if known, isParsed := r.packages[pkg]; isParsed {
		return known
	}
	r.packages[pkg] = map[string]declaration{}
	parts := strings.SplitN(pkg, "/", 3)
	files, err := filepath.Glob(filepath.Join(r.modules[path.Join(parts[:2]...)], parts[2], "*.go"))
	check(err)
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") || strings.Contains(filepath.Base(name), "generated") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		check(err)
		imports := map[string]string{}
		ast.Inspect(file, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.FuncDecl:
				return false
			case *ast.ImportSpec:
				imported := unquote(node.Path)
				if node.Name == nil {
					imports[path.Base(imported)] = imported
				} else {
					imports[node.Name.Name] = imported
				}
			case *ast.TypeSpec:
				r.packages[pkg][node.Name.Name] = declaration{node.Type, pkg, imports}
			case *ast.ValueSpec:
				if node.Names[0].Name == "GroupName" {
					r.groups[pkg] = unquote(node.Values[0].(*ast.BasicLit))
				}
			}
			return true
		})
	}
	return r.packages[pkg]
}

// The table's name for a type: a scalar, an own form, a message, or one of these after "[]" or "map ".
func (r *release) typeOf(expression ast.Expr, in declaration) string {
	switch e := expression.(type) {
	case *ast.StarExpr:
		return r.typeOf(e.X, in)
	case *ast.SelectorExpr:
		return r.named(in.imports[e.X.(*ast.Ident).Name], e.Sel.Name)
	case *ast.MapType:
		return "map " + r.typeOf(e.Value, in)
	case *ast.ArrayType:
		if element, isName := e.Elt.(*ast.Ident); isName && element.Name == "byte" {
			return "bytes"
		}
		return "[]" + r.typeOf(e.Elt, in)
	case *ast.Ident:
		if scalar, isScalar := scalars[e.Name]; isScalar {
			return scalar
		}
		return r.named(in.pkg, e.Name)
	}
	log.Fatalf("%s has a type that the table cannot describe: %T", in.pkg, expression)
	return ""
}

func (r *release) named(pkg, name string) string {
	if form, hasForm := ownForms[pkg+"."+name]; hasForm {
		return form
	}
	declared, isDeclared := r.parse(pkg)[name]
	if !isDeclared {
		log.Fatalf("%s has no type %s. If it is a scalar, add it here and to protobuf.ts.", pkg, name)
	}
	structure, isStruct := declared.expression.(*ast.StructType)
	if !isStruct {
		return r.typeOf(declared.expression, declared)
	}
	message := path.Base(path.Dir(pkg)) + "/" + path.Base(pkg) + "." + name
	if r.messages[message] == nil {
		r.messages[message] = map[string][]any{}
		for _, field := range structure.Fields.List {
			r.addField(message, field, declared)
		}
	}
	return message
}

// A field is [JSON name, type], followed by true if JSON leaves out its zero value. An inlined field has no name.
func (r *release) addField(message string, field *ast.Field, in declaration) {
	if field.Tag == nil {
		return
	}
	tag := reflect.StructTag(unquote(field.Tag))
	protobuf, options := strings.Split(tag.Get("protobuf"), ","), strings.Split(tag.Get("json"), ",")
	if len(protobuf) < 2 {
		return
	}
	if options[0] == "" && len(field.Names) > 0 {
		options[0] = field.Names[0].Name
	}
	fieldType := r.typeOf(field.Type, in)
	entry := []any{options[0], fieldType}
	_, isPointer := field.Type.(*ast.StarExpr)
	isScalar := slices.Contains([]string{"string", "bool", "int", "bytes"}, fieldType)
	// To encoding/json, omitempty means nothing for a struct, and only nil for a pointer.
	if !isPointer && (slices.Contains(options[1:], "omitzero") || isScalar && slices.Contains(options[1:], "omitempty")) {
		entry = append(entry, true)
	}
	r.messages[message][protobuf[1]] = entry
}

// A JSON object with one entry on each line, so that a new release gives a readable diff.
func lines[T any](entries map[string]T) string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		value, err := json.Marshal(entries[name])
		check(err)
		all = append(all, fmt.Sprintf("%q: %s", name, value))
	}
	return "{\n" + strings.Join(all, ",\n") + "\n}"
}

func unquote(literal *ast.BasicLit) string {
	text, err := strconv.Unquote(literal.Value)
	check(err)
	return text
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
