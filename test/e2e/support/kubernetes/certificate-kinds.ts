import 'reflect-metadata';
import { generateKeyPairSync, sign, webcrypto } from 'node:crypto';
import {
  BasicConstraintsExtension,
  Pkcs10CertificateRequestGenerator,
  X509CertificateGenerator,
} from '@peculiar/x509';
import type { KubeApi } from './rest.ts';

/** Creates the kinds that every-kind.yaml cannot hold, because they need keys or the UIDs of its objects. */
export async function createCertificateKinds(api: KubeApi): Promise<void> {
  const signingAlgorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
  const keys = await webcrypto.subtle.generateKey(signingAlgorithm, false, ['sign', 'verify']);
  const [subject, metadata, signerName] = [
    { name: 'CN=one', keys, signingAlgorithm },
    { name: 'one' },
    'example.com/one',
  ];
  const request = Buffer.from((await Pkcs10CertificateRequestGenerator.create(subject)).toString()).toString(
    'base64',
  );
  const extensions = [new BasicConstraintsExtension(true)];
  const trustBundle = (
    await X509CertificateGenerator.createSelfSigned({ ...subject, extensions })
  ).toString();
  const group = '/apis/certificates.k8s.io';
  await api.call('POST', `${group}/v1/certificatesigningrequests`, {
    metadata,
    spec: { request, signerName, usages: ['client auth'] },
  });
  await api.call('POST', `${group}/v1beta1/clustertrustbundles`, { metadata, spec: { trustBundle } });

  const uidOf = async (path: string) =>
    (await api.call<{ metadata: { uid: string } }>('GET', `/api/v1/${path}`)).metadata.uid;
  const podUID = await uidOf('namespaces/all/pods/one');
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const spec = {
    ...{ signerName, podName: 'one', podUID, nodeName: 'one', nodeUID: await uidOf('nodes/one') },
    ...{
      serviceAccountName: 'default',
      serviceAccountUID: await uidOf('namespaces/all/serviceaccounts/default'),
    },
    pkixPublicKey: publicKey.export({ type: 'spki', format: 'der' }).toString('base64'),
    proofOfPossession: sign('sha256', Buffer.from(podUID), privateKey).toString('base64'),
  };
  await api.call('POST', `${group}/v1alpha1/namespaces/all/podcertificaterequests`, { metadata, spec });
}
