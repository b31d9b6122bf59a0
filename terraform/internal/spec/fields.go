// Package spec describes the fields of a tenant's spec, and their planned values. It does no I/O.
package spec

import (
	_ "embed"
	"encoding/json"
	"slices"
	"strings"
)

// Values holds attributes by their Terraform names. A value is nil, Unknown, a string, a float64, a bool, a []any or
// a map[string]any.
type Values = map[string]any

// Unknown stands for a value that is known only after apply.
type Unknown struct{}

// Field is a field of the spec, or a part of a field.
type Field struct {
	Name        string `json:"name"`
	APIName     string `json:"apiName"`
	Description string `json:"description"`
	// Type is string, integer, boolean, set (of strings), map (of strings), object or objects (a map of objects).
	Type     string `json:"type"`
	Required bool   `json:"required"`
	// Clearable fields have no default, and null removes them.
	Clearable bool `json:"clearable"`
	// InParts means that each part of the object has its own default.
	InParts bool    `json:"inParts"`
	Parts   []Field `json:"parts"`
	Default any     `json:"default"`
	// KeptIfOmitted means that the default applies only to new tenants.
	KeptIfOmitted bool `json:"keptIfOmitted"`
	// DefaultByVolume replaces Default if the default depends on the kind of volume.
	DefaultByVolume map[string]any `json:"defaultByVolume"`
}

// "npm run docs" generates this file from the OpenAPI document.
//
//go:embed fields.json
var generated []byte

var Fields = func() (fields []Field) {
	if err := json.Unmarshal(generated, &fields); err != nil {
		panic(err)
	}
	return fields
}()

// ToAPI converts a Terraform value to its form in the API.
func (f Field) ToAPI(value any) any {
	return f.rename(value, func(part Field) (string, string) { return part.Name, part.APIName })
}

// FromAPI converts a value of the API to its form in Terraform.
func (f Field) FromAPI(value any) any {
	return f.rename(value, func(part Field) (string, string) { return part.APIName, part.Name })
}

func (f Field) rename(value any, names func(Field) (from, to string)) any {
	object, isObject := value.(Values)
	if !isObject || f.Parts == nil {
		return value
	}
	renamed := Values{}
	if f.Type == "objects" {
		for key, item := range object {
			renamed[key] = Field{Type: "object", Parts: f.Parts}.rename(item, names)
		}
		return renamed
	}
	for _, part := range f.Parts {
		if from, to := names(part); object[from] != nil {
			renamed[to] = part.rename(object[from], names)
		}
	}
	return renamed
}

// PathOf converts a field of an API error, such as spec.backup.drillHours, to the closest attribute path.
func PathOf(apiField string) (path []string) {
	fields := Fields
	for _, name := range strings.FieldsFunc(strings.TrimPrefix(apiField, "spec."), func(r rune) bool { return r == '.' || r == '[' }) {
		at := slices.IndexFunc(fields, func(f Field) bool { return f.APIName == name })
		if at < 0 {
			break
		}
		path, fields = append(path, fields[at].Name), fields[at].Parts
	}
	return path
}
