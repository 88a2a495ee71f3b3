package kubernetes

import (
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"locksim/internal/harness/protocol/pb"
)

const (
	jsonType      = "application/json"
	protobufType  = "application/vnd.kubernetes.protobuf"
	protobufMagic = "k8s\x00"
	apiVersion    = group + "/v1"
)

// lease is a Lease object. It stays in the encoding that it was written in, so
// the fields that the server does not look at are preserved.
type lease struct {
	name, namespace, version, holder string
	uid                              string
	// index is the version as a number. It, created and updated are set once it is stored.
	index            int64
	created, updated time.Time
	// manager is its last writer if that has [serverTimes]. It is all that a copy without [exactBodies] sees of managed.
	manager string
	managed []managedEntry
	// object is nil for protobuf.
	object *jsonLease
	// renewed is the encoded renewTime.
	renewed string
	// seconds is leaseDurationSeconds, or nil.
	seconds             *int64
	transitions         int64
	labels, annotations map[string]string
	// namePrefix is generateName.
	namePrefix string
	finalizers []string
	owners     []owner
	// content is equal for two objects of one encoding if an update from one to the other changes nothing.
	content string
	// malformed is why the server cannot decode the object, or "".
	malformed string
	mediaType string
	// encode returns the object with the metadata that the server assigns. In JSON, it is for a copy without [exactBodies].
	encode func(namespace string, stored *lease) (string, error)
}

// owner is an OwnerReference.
type owner struct {
	APIVersion     string `json:"apiVersion"`
	Kind           string `json:"kind"`
	Name           string `json:"name"`
	UID            string `json:"uid"`
	Controller     *bool  `json:"controller,omitempty"`
	BlocksDeletion *bool  `json:"blockOwnerDeletion,omitempty"`
}

// payload returns the fields in which a program can keep data of its own.
func (l *lease) payload() string {
	var parts []string
	if len(l.labels)+len(l.annotations) > 0 {
		parts = append(parts, fmt.Sprint(l.labels, l.annotations))
	}
	if len(l.finalizers) > 0 {
		parts = append(parts, fmt.Sprint("finalizers=", l.finalizers))
	}
	if len(l.owners) > 0 {
		parts = append(parts, "owners="+toJSON(l.owners))
	}
	return strings.Join(parts, " ")
}

func decodeLease(body []byte) (*lease, error) {
	if envelope, ok := strings.CutPrefix(string(body), protobufMagic); ok {
		return decodeProtobuf(pb.Message(envelope))
	}
	return decodeJSON(body)
}

func decodeProtobuf(envelope pb.Message) (*lease, error) {
	const (
		envelopeObject                           = 2
		leaseMeta, leaseSpec                     = 1, 2
		metaName, metaNamespace, metaVersion     = 1, 3, 6
		specHolder, specSeconds, specRenewed     = 1, 2, 4
		metaLabels, metaAnnotations              = 11, 12
		metaUID, metaCreated, timeSeconds        = 5, 8, 1
		metaPrefix, metaOwners, metaFinalizers   = 2, 13, 14
		ownerAPI, ownerKind, ownerName, ownerUID = 5, 1, 3, 4
		ownerControls                            = 6
		specTransitions                          = 5
	)
	object := envelope.Child(envelopeObject)
	meta, spec := object.Child(leaseMeta), object.Child(leaseSpec)
	if !envelope.Valid() || !object.Valid() || !meta.Valid() || !spec.Valid() {
		return nil, errors.New("malformed protobuf")
	}
	l := &lease{name: meta.Text(metaName), namespace: meta.Text(metaNamespace), version: meta.Text(metaVersion),
		holder: spec.Text(specHolder), renewed: spec.Text(specRenewed), uid: meta.Text(metaUID), mediaType: protobufType}
	if seconds := spec.Ints(specSeconds); len(seconds) > 0 {
		l.seconds = &seconds[0]
	}
	if transitions := spec.Ints(specTransitions); len(transitions) > 0 {
		l.transitions = transitions[0]
	}
	l.labels, l.annotations = decodeMap(meta.Children(metaLabels)), decodeMap(meta.Children(metaAnnotations))
	l.namePrefix = meta.Text(metaPrefix)
	for _, name := range meta.Children(metaFinalizers) {
		l.finalizers = append(l.finalizers, string(name))
	}
	for _, o := range meta.Children(metaOwners) {
		l.owners = append(l.owners, owner{APIVersion: o.Text(ownerAPI), Kind: o.Text(ownerKind), Name: o.Text(ownerName),
			UID: o.Text(ownerUID), Controller: new(o.Bool(ownerControls))})
	}
	own := meta.Without(metaNamespace, metaVersion, metaUID, metaCreated)
	l.content = string(pb.Child(leaseMeta, own) + spec)
	l.encode = func(namespace string, stored *lease) (string, error) {
		assigned := own + pb.Text(metaNamespace, namespace) + pb.Text(metaVersion, stored.version) +
			pb.Text(metaUID, stored.uid) + pb.Child(metaCreated, pb.Int(timeSeconds, stored.created.Unix()))
		whole := pb.Child(leaseMeta, assigned) + object.Without(leaseMeta)
		return protobufMagic + string(envelope.Without(envelopeObject)+pb.Child(envelopeObject, whole)), nil
	}
	return l, nil
}

func decodeMap(entries []pb.Message) map[string]string {
	decoded := map[string]string{}
	for _, entry := range entries {
		decoded[entry.Text(1)] = entry.Text(2)
	}
	return decoded
}

// jsonLease has the fields that the server keeps, in its order.
type jsonLease struct {
	Metadata struct {
		Name            string            `json:"name"`
		GenerateName    string            `json:"generateName,omitempty"`
		Namespace       string            `json:"namespace"`
		UID             string            `json:"uid"`
		ResourceVersion string            `json:"resourceVersion"`
		Generation      int64             `json:"generation,omitempty"`
		Created         timestamp         `json:"creationTimestamp"`
		Labels          map[string]string `json:"labels,omitempty"`
		Annotations     map[string]string `json:"annotations,omitempty"`
		OwnerReferences []owner           `json:"ownerReferences,omitempty"`
		Finalizers      []string          `json:"finalizers,omitempty"`
		ManagedFields   []managedEntry    `json:"managedFields,omitempty"`
	} `json:"metadata"`
	Spec jsonSpec `json:"spec"`
}

// exactJSON returns a stored Lease as kube-apiserver prints it.
func (l *lease) exactJSON(namespace string) string {
	object := *l.object
	meta := &object.Metadata
	meta.Namespace, meta.UID, meta.ResourceVersion = namespace, l.uid, l.version
	meta.Created, meta.ManagedFields = timestampOf(l.created), l.managed
	return `{"kind":"Lease","apiVersion":"` + apiVersion + `",` + toJSON(object)[1:]
}

// jsonSpec has the fields of a LeaseSpec. The server drops all others.
type jsonSpec struct {
	Holder      *string    `json:"holderIdentity,omitempty"`
	Seconds     *int32     `json:"leaseDurationSeconds,omitempty"`
	Acquired    *microTime `json:"acquireTime,omitempty"`
	Renewed     *microTime `json:"renewTime,omitempty"`
	Transitions *int32     `json:"leaseTransitions,omitempty"`
}

// microTime is a time in UTC. The server accepts one only with exactly six decimals.
type microTime string

func (t *microTime) UnmarshalJSON(text []byte) error {
	return decodeTime(text, "2006-01-02T15:04:05.000000Z07:00", (*string)(t))
}

func decodeTime(text []byte, layout string, inUTC *string) error {
	var given *string
	if err := json.Unmarshal(text, &given); err != nil || given == nil {
		return err
	}
	parsed, err := time.Parse(layout, *given)
	*inUTC = parsed.UTC().Format(layout)
	return err
}

// MarshalJSON writes Go's zero time as null, as the server does.
func (t microTime) MarshalJSON() ([]byte, error) {
	if t == "0001-01-01T00:00:00.000000Z" {
		return []byte("null"), nil
	}
	return json.Marshal(string(t))
}

func orZero[T any](p *T) (value T) {
	if p != nil {
		value = *p
	}
	return value
}

// isEmpty reports whether the server drops a field with some value.
func isEmpty(value any) bool {
	switch value := value.(type) {
	case []any:
		return len(value) == 0
	case map[string]any:
		return len(value) == 0
	}
	return value == nil || value == ""
}

func decodeJSON(body []byte) (*lease, error) {
	var whole struct{ Metadata map[string]any }
	if json.Unmarshal(body, &whole) != nil || whole.Metadata == nil {
		return nil, errors.New("want a Lease in JSON or protobuf")
	}
	maps.DeleteFunc(whole.Metadata, func(_ string, value any) bool { return isEmpty(value) })
	l := &lease{mediaType: jsonType, object: &jsonLease{}}
	if err := unmarshalAsServer(body, l.object); err != nil {
		l.malformed = decodingError(err)
	}
	meta, spec := l.object.Metadata, l.object.Spec
	l.name, _ = whole.Metadata["name"].(string)
	l.labels, l.annotations = meta.Labels, meta.Annotations
	for name, decoded := range map[string]map[string]string{"labels": l.labels, "annotations": l.annotations} {
		if len(decoded) > 0 { // A null in it has become "".
			whole.Metadata[name] = decoded
		}
	}
	l.namePrefix, l.finalizers, l.owners = meta.GenerateName, meta.Finalizers, meta.OwnerReferences
	l.namespace, l.version, l.uid = meta.Namespace, meta.ResourceVersion, meta.UID
	l.holder, l.renewed, l.transitions = orZero(spec.Holder), string(orZero(spec.Renewed)), int64(orZero(spec.Transitions))
	if spec.Seconds != nil {
		l.seconds = new(int64(*spec.Seconds))
	}
	encodedSpec, err := json.Marshal(spec)
	l.content = fmt.Sprintf("%s %q %q %q %v %v",
		encodedSpec, meta.GenerateName, meta.Labels, meta.Annotations, whole.Metadata["ownerReferences"], whole.Metadata["finalizers"])
	l.encode = func(namespace string, stored *lease) (string, error) {
		whole.Metadata["namespace"], whole.Metadata["resourceVersion"] = namespace, stored.version
		whole.Metadata["uid"], whole.Metadata["creationTimestamp"] = stored.uid, stored.created.UTC().Format(time.RFC3339)
		if stored.manager != "" {
			whole.Metadata["managedFields"] = []map[string]string{{"manager": stored.manager, "operation": "Update",
				"apiVersion": apiVersion, "time": stored.updated.UTC().Format(time.RFC3339)}}
		}
		text, err := json.Marshal(map[string]any{
			"apiVersion": apiVersion, "kind": "Lease", "metadata": whole.Metadata, "spec": spec,
		})
		return string(text), err
	}
	return l, err
}

// unmarshalAsServer prefers the first error of a type with its own decoder, such as a time, to any mismatch of types.
// The server stops at the former, and reports the latter only at the end.
func unmarshalAsServer(body []byte, object *jsonLease) error {
	var refusal error
	own := jsonv2.UnmarshalFromFunc(func(from *jsontext.Decoder, value json.Unmarshaler) error {
		text, err := from.ReadValue()
		if err != nil {
			return err
		}
		err = value.UnmarshalJSON(text)
		if mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
			mismatch.Field = strings.Join(slices.Collect(from.StackPointer().Tokens()), ".")
		}
		refusal = cmp.Or(refusal, err)
		return nil
	})
	mismatch := jsonv2.Unmarshal(body, object, json.DefaultOptionsV1(), jsonv2.WithUnmarshalers(own))
	return cmp.Or(refusal, mismatch)
}

// decodingError words an error as the server does, with the names of its own types.
func decodingError(err error) string {
	if mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		path := strings.Split(mismatch.Field, ".")
		mismatch.Struct = map[string]string{"metadata": "ObjectMeta", "spec": "LeaseSpec"}[path[0]]
		mismatch.Field = strings.Join(path[:min(2, len(path))], ".") // The server leaves out the key of a map.
	}
	return `Lease in version "v1" cannot be handled as a Lease: ` + err.Error()
}

const subdomainPattern = `[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*`

// subdomain matches the names of RFC 1123, in lower case.
var subdomain = regexp.MustCompile("^" + subdomainPattern + "$")

// invalid returns why the server's validation refuses the object.
func (l *lease) invalid() (causes []cause) {
	if len(l.name) > 253 {
		causes = append(causes, invalidValue("metadata.name", l.name, "must be no more than 253 characters"))
	}
	if !subdomain.MatchString(l.name) {
		causes = append(causes, invalidValue("metadata.name", l.name, "a lowercase RFC 1123 subdomain must consist of lower case "+
			"alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character "+
			"(e.g. 'example.com', regex used for validation is '"+subdomainPattern+"')"))
	}
	if l.seconds != nil && *l.seconds <= 0 {
		causes = append(causes, invalidValue("spec.leaseDurationSeconds", *l.seconds, "must be greater than 0"))
	}
	if l.transitions < 0 {
		causes = append(causes, invalidValue("spec.leaseTransitions", l.transitions, "must be greater than or equal to 0"))
	}
	return causes
}
