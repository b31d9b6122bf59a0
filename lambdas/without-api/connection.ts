// Turns a tenant's connection details into the settings of its clients.

export {
  chosenEndpoints,
  credentialFileNames,
  credentialFilesIn,
  endpointChoices,
  withDnsName,
} from '../features/5-oversight/connection/connection.ts';
export { formats, formatsWhere } from '../features/5-oversight/connection/formats.ts';
export { kubeApiserverFlags } from '../features/5-oversight/connection/kube-apiserver.ts';
export { renderConnection } from '../features/5-oversight/connection/render.ts';
