package kubernetes

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"strings"
	"time"

	"locksim/internal/harness/protocol/pb"
)

const (
	jsonType      = "application/json"
	protobufType  = "application/vnd.kubernetes.protobuf"
	protobufMagic = "k8s\x00"
)

// lease is a Lease object. It stays in the encoding that it was written in, so
// the fields that the server does not look at are preserved.
type lease struct {
	name, namespace, version, holder string
	uid                              string
	// created and updated are set once it is stored.
	created, updated time.Time
	// manager is its last writer, or "" if the server keeps no managedFields.
	manager string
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
	// encode returns the object with the metadata that the server assigns.
	encode func(namespace string, stored *lease) (string, error)
}

// owner has the fields of an OwnerReference that the server validates.
type owner struct {
	APIVersion, Kind, Name, UID string
	Controller                  bool
}

// payload returns the fields in which a program can keep data of its own.
func (l *lease) payload() string {
	if len(l.labels)+len(l.annotations) == 0 {
		return ""
	}
	return fmt.Sprint(l.labels, l.annotations)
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
		l.owners = append(l.owners, owner{o.Text(ownerAPI), o.Text(ownerKind), o.Text(ownerName), o.Text(ownerUID), o.Bool(ownerControls)})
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

func (t *microTime) UnmarshalText(text []byte) error {
	const layout = "2006-01-02T15:04:05.000000Z07:00"
	parsed, err := time.Parse(layout, string(text))
	*t = microTime(parsed.UTC().Format(layout))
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
	var known struct {
		Metadata struct {
			Namespace, ResourceVersion, UID string
			GenerateName                    string
			CreationTimestamp               *time.Time
			Finalizers                      []string
			OwnerReferences                 []owner
			Labels, Annotations             map[string]string
		}
		Spec jsonSpec
	}
	l := &lease{mediaType: jsonType}
	if err := json.Unmarshal(body, &known); err != nil {
		l.malformed = err.Error()
	}
	meta, spec := known.Metadata, known.Spec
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
				"apiVersion": "coordination.k8s.io/v1", "time": stored.updated.UTC().Format(time.RFC3339)}}
		}
		text, err := json.Marshal(map[string]any{
			"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": whole.Metadata, "spec": spec,
		})
		return string(text), err
	}
	return l, err
}

// subdomain matches the names of RFC 1123, in lower case.
var subdomain = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`)

// invalid returns why the server's validation refuses the object, or "".
func (l *lease) invalid() string {
	switch {
	case len(l.name) > 253 || !subdomain.MatchString(l.name):
		return fmt.Sprintf("metadata.name: Invalid value: %q: must be a lowercase RFC 1123 subdomain", l.name)
	case l.seconds != nil && *l.seconds <= 0:
		return "spec.leaseDurationSeconds: must be greater than 0"
	case l.transitions < 0:
		return "spec.leaseTransitions: must be greater than or equal to 0"
	}
	return ""
}
