package spec

import (
	"maps"
	"reflect"
	"slices"
)

// Plan returns the planned value of every field. For a new tenant, prior is nil.
func Plan(config, prior Values) Values {
	planned := Values{}
	for _, f := range Fields {
		value := config[f.Name]
		switch {
		case value == nil && (f.Name == "version" || f.KeptIfOmitted || f.Name == "size" && config["autoscale"] != nil):
			// The deployment chooses. Following its default later would be an unrequested change, such as an upgrade.
			if value = prior[f.Name]; value == nil || f.Name == "size" && config["autoscale"] == (Unknown{}) {
				value = Unknown{}
			}
		case value == nil:
			value = f.defaultFor(config["volume"])
		case f.InParts:
			if parts, isKnown := value.(Values); isKnown {
				merged := f.defaultFor(config["volume"]).(Values)
				maps.Copy(merged, parts)
				value = merged
			}
		}
		planned[f.Name] = value
	}
	return planned
}

func (f Field) defaultFor(volume any) any {
	if f.DefaultByVolume == nil {
		return f.FromAPI(f.Default)
	}
	if volume == nil {
		volume = Named("volume").Default
	}
	if name, isKnown := volume.(string); isKnown {
		return f.DefaultByVolume[name]
	}
	return Unknown{}
}

// Named returns the field with this name in Terraform or in the API.
func Named(name string) Field {
	if at := slices.IndexFunc(Fields, func(f Field) bool { return f.Name == name || f.APIName == name }); at >= 0 {
		return Fields[at]
	}
	return Field{Name: name, APIName: name}
}

// Actual converts a spec of the API to Terraform values.
func Actual(apiSpec map[string]any) Values {
	actual := Values{}
	for _, f := range Fields {
		actual[f.Name] = f.FromAPI(apiSpec[f.APIName])
	}
	return actual
}

// Changed returns the spec with the changes that Terraform's plan shows, and the fields that are not known yet. No other
// field is sent, because its prior value may be outdated by the time of the apply. For a new tenant, prior is nil.
func Changed(planned, prior, config Values) (body map[string]any, unknown []Field) {
	differs := func(name string) bool { return !reflect.DeepEqual(planned[name], prior[name]) }
	alsoSent := map[string]bool{
		// The state does not follow the size while it is autoscaled.
		"size": differs("autoscale") && planned["autoscale"] == nil,
		// Without them, turning authentication on would create users that the configuration does not list.
		"users": differs("auth") && config["users"] != nil,
	}
	body = map[string]any{}
	for _, f := range Fields {
		switch value := planned[f.Name]; {
		case !isKnown(config[f.Name]):
			unknown = append(unknown, f)
		case isKnown(value) && (differs(f.Name) || alsoSent[f.Name]):
			body[f.APIName] = f.ToAPI(value)
		}
	}
	return body, unknown
}

func isKnown(value any) bool {
	switch value := value.(type) {
	case []any:
		return !slices.ContainsFunc(value, func(item any) bool { return !isKnown(item) })
	case Values:
		return isKnown(slices.Collect(maps.Values(value)))
	}
	return value != Unknown{}
}
