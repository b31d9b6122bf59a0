import { yamlString } from '../plain-text.ts';
import type { Connection, CredentialFiles } from './connection.ts';

/**
 * A scrape configuration of Prometheus for etcd's own metrics. Each member serves them at its client port to any client
 * with a certificate (etcd, server/embed/etcd.go, `HandleMetrics`). With the tenant's DNS name the targets follow the
 * members, because Prometheus asks DNS again every 30 s. DNS answers with addresses only, so `server_name` gives the
 * name for the check of certificates.
 */
export function prometheus(
  { tenantId, dnsName, endpoints: byName }: Connection,
  endpoints: readonly string[],
  files: CredentialFiles,
): string {
  const port = (url: string): string => new URL(url).port;
  const usesDnsName = endpoints.every((endpoint) => byName.includes(endpoint));
  const targets = usesDnsName
    ? [
        '    dns_sd_configs:',
        `      - names: [${yamlString(dnsName)}]`,
        '        type: A',
        `        port: ${port(byName[0]!)}`,
      ]
    : [
        '    static_configs:',
        '      - targets:',
        ...endpoints.map((endpoint) => `          - ${yamlString(new URL(endpoint).host)}`),
      ];
  const lines = [
    'scrape_configs:',
    `  - job_name: ${yamlString(`etcd-${tenantId}`)}`,
    '    scheme: https',
    '    tls_config:',
    `      ca_file: ${yamlString(files.ca)}`,
    `      cert_file: ${yamlString(files.certificate)}`,
    `      key_file: ${yamlString(files.key)}`,
    `      server_name: ${yamlString(dnsName)}`,
    ...targets,
    '    relabel_configs:',
    '      - target_label: tenant',
    `        replacement: ${yamlString(tenantId)}`,
  ];
  return `${lines.join('\n')}\n`;
}
